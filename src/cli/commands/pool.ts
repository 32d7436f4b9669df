import type { Client } from "../../client/client.ts";
import { BlanketError } from "../../core/errors.ts";
import type { PoolView } from "../../core/pool/view.ts";
import { isPoolLimit, limitAdvice } from "../../core/spec/pool-rule.ts";
import { asJson } from "../actions/submit.ts";
import { Command } from "../command.ts";
import { connect } from "../connect/connect.ts";
import { connectionFlags, jsonFlag, type FlagTable } from "../flags/flag-table.ts";
import { oclifFlags } from "../flags/oclif-flags.ts";
import { wordArgument } from "../flags/word-argument.ts";
import { renderPool, renderPools } from "../pools/render.ts";
import { readScreen } from "../terminal/screen.ts";
import { print, printColoured, say } from "../terminal/terminal.ts";

const poolFlags = { ...connectionFlags, ...jsonFlag } as const satisfies FlagTable;

export class Pool extends Command {
  static override summary = "Show or change a cluster-wide limit.";
  static override description = [
    "A task type's `[concurrency]` table puts its tasks in a pool, and so does `--pool`. `show` lists the tasks that hold the pool's permits, and the first that wait.",
    "`set` replaces the limit from the types until `reset`, or creates a pool. It applies at once to waiting tasks; running tasks continue. See docs/pools.md.",
  ].join("\n\n");
  static override usage = "pool ls|show NAME|set NAME N|reset NAME";
  static override examples = [
    "blanket pool set db 4",
    "blanket pool show db",
    "blanket pool reset db",
  ];
  static override args = {
    words: wordArgument({
      multiple: true,
      description: "ls, show or reset followed by a name, or set followed by a name and a limit.",
    }),
  };
  static override flags = oclifFlags(poolFlags);

  async run(): Promise<void> {
    const { args, flags } = await this.parse(Pool);
    const action = readAction(args.words ?? [], flags.json);
    const client = connect(flags);
    await action(client);
  }
}

type Action = (client: Client) => Promise<void>;

function readAction(words: readonly string[], isJson: boolean): Action {
  const [verb = "ls", name = "", limit = ""] = words;
  const screen = { ...readScreen(process.env), now: Date.now() };
  const report = (pool: PoolView) => print(isJson ? asJson(pool) : `${sentenceOf(pool)}\n`);
  switch (`${verb}/${Math.max(1, words.length)}`) {
    case "ls/1":
      return async (client) => {
        const pools = await client.pools();
        if (isJson) return print(asJson(pools));
        return printColoured(pools.length === 0 ? "no pools\n" : renderPools(pools, screen));
      };
    case "show/2":
      return async (client) => {
        const pool = await client.pool(name);
        await print(isJson ? asJson(pool) : renderPool(pool, screen));
      };
    case "set/3": {
      const count = readLimit(limit);
      return async (client) => {
        const pool = await client.setPoolLimit(name, count);
        await report(pool);
        if (pool.types.length + pool.holders.length + pool.waiting > 0) return;
        say(`No task type on this node is in ${name}. To use it, pass --pool ${name} to a task.`);
      };
    }
    case "reset/2":
      return async (client) => report(await client.resetPoolLimit(name));
    default:
      throw new BlanketError(
        "COMMAND_INVALID",
        "use `blanket pool ls`, `blanket pool show NAME`, `blanket pool set NAME N` or `blanket pool reset NAME`.",
      );
  }
}

function readLimit(text: string): number {
  const limit = /^\d+$/.test(text) ? Number(text) : undefined;
  if (isPoolLimit(limit)) return limit;
  const instead = limit === 0 ? " To stop all starts, run `blanket pause type NAME`." : "";
  const message = `the limit is ${JSON.stringify(text.slice(0, 80))}; ${limitAdvice}.${instead}`;
  throw new BlanketError("COMMAND_INVALID", message);
}

function sentenceOf({ name, limit, per, rate, holders, waiting }: PoolView): string {
  const use = `${holders.length} in use, ${waiting} waiting`;
  if (limit !== null) return `${name} has a limit of ${limit}${per ? ` per ${per}` : ""} (${use})`;
  if (rate !== null) return `${name} has only its rate of ${rate} (${use})`;
  const gone = `${name} was removed, because no task type defines it`;
  if (waiting + holders.length === 0) return gone;
  return `${gone}; none of its tasks starts until \`blanket pool set ${name} N\` (${use})`;
}
