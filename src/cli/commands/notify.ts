import type { Client } from "../../client/client.ts";
import { BlanketError } from "../../core/errors.ts";
import type { ChannelTest, ChannelView } from "../../core/notify/view.ts";
import { describeBadChannelName, isChannelName } from "../../core/spec/notify-rule.ts";
import { harmless } from "../../present/harmless.ts";
import { asJson } from "../actions/submit.ts";
import { Command } from "../command.ts";
import { connect } from "../connect/connect.ts";
import { connectionFlags, jsonFlag, type FlagTable } from "../flags/flag-table.ts";
import { oclifFlags } from "../flags/oclif-flags.ts";
import { wordArgument } from "../flags/word-argument.ts";
import { renderTable } from "../present/table.ts";
import { readScreen } from "../terminal/screen.ts";
import { print } from "../terminal/terminal.ts";

const notifyFlags = { ...connectionFlags, ...jsonFlag } as const satisfies FlagTable;

export class Notify extends Command {
  static override summary = "List and test notification channels.";
  static override description = [
    "A channel is a [channels.NAME] table in a node's config. Tasks, task types and schedules send messages to it with --notify or a [notify] table.",
    "`test` sends one message from a node that has the channel, and exits with code 1 and the receiver's error if it is not accepted. If it is, a paused channel resumes. See docs/notifications.md.",
  ].join("\n\n");
  static override usage = "notify ls|test NAME";
  static override examples = ["blanket notify ls", "blanket notify test ops"];
  static override args = {
    subcommand: wordArgument({ multiple: true, description: "ls, or test followed by a name." }),
  };
  static override flags = oclifFlags(notifyFlags);

  async run(): Promise<void> {
    const { args, flags } = await this.parse(Notify);
    const [action = "ls", name, ...more] = args.subcommand ?? [];
    if (action === "ls" && name === undefined) return list(connect(flags), flags.json);
    if (action !== "test" || name === undefined || more.length > 0) {
      throw new BlanketError(
        "COMMAND_INVALID",
        "use `blanket notify ls` or `blanket notify test NAME`.",
      );
    }
    if (!isChannelName(name))
      throw new BlanketError("COMMAND_INVALID", describeBadChannelName(name));
    const sent = await connect(flags)
      .testChannel(name)
      .catch((error: unknown) => {
        throw withAdvice(error, name);
      });
    return print(flags.json ? asJson(sent) : `${describeTest(sent)}\n`);
  }
}

function withAdvice(error: unknown, name: string): unknown {
  if (!(error instanceof BlanketError) || error.code !== "SCOPE_EXCEEDED") return error;
  const advice = `To try the channel with a task, run \`blanket run --notify ${name} -- false\`.`;
  return new BlanketError(error.code, `${error.message} ${advice}`, error.details);
}

function describeTest({ node, id, channel, account }: ChannelTest): string {
  const delivered = `${node} delivered ${id} to ${channel}`;
  if (account === null) return `${delivered}; {owner} was not tested, because you have no account`;
  return account === undefined ? delivered : `${delivered}, with ${harmless(account)} as {owner}`;
}

async function list(client: Client, isJson: boolean): Promise<void> {
  const channels = await client.channels();
  if (isJson) return print(asJson(channels));
  if (channels.length === 0) return print("no channels\n");
  const screen = readScreen(process.env);
  const rows = channels.map(({ name, kind, isDefault, nodes, ownerNodes, pending, error }) =>
    [
      name,
      [kind, ownerNodes && "owner", isDefault && "default"].filter(Boolean).join(","),
      nodes.join(",") || "-",
      String(pending),
      error ?? "-",
    ].map(harmless),
  );
  const table = renderTable(["NAME", "KIND", "NODES", "PENDING", "ERROR"], rows, screen);
  const pauses = channels.map(describePause).join("");
  return print(pauses === "" ? table : `${table}\n${pauses}`);
}

/** It repeats the error, which a narrow terminal cuts off in the table. */
function describePause({ name, error, pausedUntil }: ChannelView): string {
  if (pausedUntil === undefined) return "";
  const pause = harmless(`${name} is paused until ${pausedUntil}: ${error}`);
  return `${pause}\nCorrect the config and restart the node, or correct the receiver and run \`blanket notify test ${harmless(name)}\`.\n`;
}
