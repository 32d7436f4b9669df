import type { Client } from "../../client/client.ts";
import { secretNameFault, type SecretView } from "../../core/named/secret.ts";
import { isSealingKey } from "../../core/task/sealed-environment.ts";
import { counted } from "../../present/count.ts";
import { age } from "../../present/times.ts";
import { forEachId } from "../actions/for-each-id.ts";
import { asJson } from "../actions/submit.ts";
import { Command } from "../command.ts";
import { connect } from "../connect/connect.ts";
import { connectionFlags, jsonFlag, type FlagTable } from "../flags/flag-table.ts";
import { oclifFlags } from "../flags/oclif-flags.ts";
import { usage } from "../flags/read-flag.ts";
import { wordArgument } from "../flags/word-argument.ts";
import { renderTable } from "../present/table.ts";
import { readSecret } from "../terminal/read-secret.ts";
import { readScreen } from "../terminal/screen.ts";
import { print, say } from "../terminal/terminal.ts";

const secretFlags = { ...connectionFlags, ...jsonFlag } as const satisfies FlagTable;

export class Secret extends Command {
  static override summary = "Store passwords and keys for tasks.";
  static override description = [
    '`set` reads the value from stdin, or prompts for it on a terminal. A single line loses its final newline. A task type lists its secrets as `secrets = ["NAME"]`, and its tasks get them as variables, on any node.',
    "Values are stored encrypted and are masked in task logs. No command shows a value again. See docs/security.md#secrets.",
  ].join("\n\n");
  static override usage = "secret set NAME|ls|rm NAME…";
  static override examples = [
    "blanket secret set DB_PASSWORD",
    'printf %s "$API_KEY" | blanket secret set API_KEY',
    "blanket secret ls",
    "blanket secret rm DB_PASSWORD",
  ];
  static override args = {
    operation: wordArgument({
      multiple: true,
      description: "set followed by a name, ls, or rm followed by names.",
    }),
  };
  static override flags = oclifFlags(secretFlags);

  async run(): Promise<void> {
    const { args, flags } = await this.parse(Secret);
    const [action = "ls", ...names] = args.operation ?? [];
    const { json: isJson } = flags;
    if (action === "set") await setSecret(connect(flags), names, isJson);
    else if (action === "ls" && names.length === 0) await listSecrets(connect(flags), isJson);
    else if (action === "rm" && names.length > 0) await remove(connect(flags), names, isJson);
    else
      throw usage(
        "use `blanket secret set NAME`, `blanket secret ls` or `blanket secret rm NAME`.",
      );
  }
}

async function setSecret(client: Client, words: readonly string[], isJson: boolean): Promise<void> {
  const [name] = words;
  if (name === undefined) throw usage("missing the name: use `blanket secret set NAME`.");
  // Do not quote the other words: they are probably the value.
  if (words.length > 1 || name.includes("=")) {
    throw usage(
      "give only the name, and send the value on stdin; other users can read a command line.",
    );
  }
  const fault = secretNameFault(name);
  if (fault !== undefined) throw usage(fault);
  const secret = await client.setSecret(name, await readSecret(name));
  await print(isJson ? asJson(secret) : `${name} was set\n`);
  if (secret.usedBy.length === 0) say(`To use it, add secrets = ["${name}"] to a task type.`);
}

const sealedTasks = "tasks of --secret and --here --detach";

/** Such as `backup`, and `./dump.toml (1 task, schedule nightly)`. */
function usersOf({ usedBy, files = [] }: SecretView): readonly string[] {
  return usedBy.map((name) => {
    const file = files.find((each) => each.name === name);
    if (file === undefined) return name;
    const tasks = file.tasks === 0 ? [] : [counted(file.tasks, "task")];
    const schedules = file.schedules.map((schedule) => `schedule ${schedule}`);
    return `${name} (${[...tasks, ...schedules].join(", ")})`;
  });
}

async function listSecrets(client: Client, isJson: boolean): Promise<void> {
  const secrets = await client.secrets();
  if (isJson) return print(asJson(secrets));
  if (secrets.length === 0) return print("no secrets\n");
  const rows = secrets.map((secret) => [
    secret.name,
    `${age(secret.updatedAt, Date.now())} ago by ${secret.updatedBy}`,
    isSealingKey(secret.name) ? sealedTasks : usersOf(secret).join(",") || "-",
  ]);
  return print(renderTable(["NAME", "UPDATED", "USED BY"], rows, readScreen(process.env)));
}

async function remove(client: Client, names: readonly string[], isJson: boolean): Promise<void> {
  await forEachId(names, async (name) => {
    const removed = await client.removeSecret(name);
    const types = usersOf(removed).join(", ");
    if (types !== "") say(`Tasks of ${types} cannot start until ${name} is set again.`);
    if (isSealingKey(name)) say(`The ${sealedTasks} that used ${name} cannot start any more.`);
    return isJson ? asJson(removed) : `${name} was removed\n`;
  });
}
