import type { Client } from "../../client/client.ts";
import type { TaskChanges } from "../../client/edit.ts";
import { withoutSlashes } from "../../client/uploads/upload-word.ts";
import type { TaskView } from "../../core/task/task-view.ts";
import { changesIn, editableText } from "../actions/edit-text.ts";
import { asJson } from "../actions/submit.ts";
import { idArgument, resolveId } from "../actions/task-ids.ts";
import {
  changedTarget,
  checkUploads,
  warnOfLeftovers,
  withUploads,
} from "../actions/with-uploads.ts";
import { Command } from "../command.ts";
import { connect } from "../connect/connect.ts";
import { readEnvFiles } from "../flags/env-file.ts";
import { connectionFlags, jsonFlag, type FlagTable, type GivenFlags } from "../flags/flag-table.ts";
import { oclifFlags } from "../flags/oclif-flags.ts";
import { readList, usage } from "../flags/read-flag.ts";
import { envFileFlag, gitignoreFlags, readVariables, readSecretFlag } from "../flags/task-flags.ts";
import { userFieldFlags, readUserFields, stdinFile } from "../flags/user-fields.ts";
import { taskSentence } from "../present/sentence.ts";
import { shortId } from "../present/short-id.ts";
import { print } from "../terminal/terminal.ts";
import { editText } from "../terminal/text-editor.ts";
import { replacementIn } from "../type-file/word.ts";

export const editFlags = {
  env: {
    kind: "texts",
    char: "e",
    value: "NAME=VALUE",
    summary: "Set an environment variable, as in `submit`; repeatable. Other variables are kept.",
  },
  ...envFileFlag,
  secret: {
    kind: "texts",
    value: "NAME",
    summary: "Add or replace a secret, with the value from your environment; repeatable.",
  },
  unset: { kind: "texts", value: "NAME", summary: "Remove a variable or a secret; repeatable." },
  tags: {
    kind: "texts",
    value: "TAGS",
    summary:
      "Replace all required tags, including those from the task type. Pass '' to remove them.",
  },
  ...userFieldFlags,
  unlabel: { kind: "texts", value: "KEY", summary: "Remove a label; repeatable." },
  file: {
    kind: "texts",
    char: "f",
    value: "PATH[:DEST]",
    summary: "Add or replace a file or directory in the task's directory; repeatable.",
  },
  ...gitignoreFlags,
  "rm-file": {
    kind: "texts",
    value: "DEST",
    summary: "Remove an uploaded file or directory; repeatable.",
  },
  ...connectionFlags,
  ...jsonFlag,
} as const satisfies FlagTable;

export class Edit extends Command {
  static override summary = "Change a waiting task, or the timeout of a running one.";
  static override description = [
    "You can edit a task until a worker claims it, and again between attempts. While it runs, you can change only its name, labels, timeout, --checkpoint, and which ports of --expose are shared; for any other change, the command reports the claim and exits with code 5. A timeout counts from the start, and one that has already passed is refused.",
    "An edit is atomic: either all changes apply or none do. To clear --name, --cwd, --pool, --driver, --image, --kill-grace, --checkpoint, --data, --oom-policy, --gpu-memory, --gpu-model, a driver option or a resource such as --memory, pass an empty value. Without flags, the task opens in $VISUAL, $EDITOR or vi. If someone else edits the task in the meantime, your edit is rejected and saved to a temporary file.",
  ].join("\n\n");
  static override examples = [
    "blanket edit 9ab0 --tags linux",
    "blanket edit last -e DAY=monday --unset DEBUG --priority 5",
    "blanket edit 0e4f --in 2h",
    "blanket edit 0e4f -f data.csv:input/data.csv --rm-file old.csv",
    "blanket edit 0e4f",
  ];
  static override args = { id: idArgument };
  static override flags = oclifFlags(editFlags);
  static override usualFlags = {
    Input: ["env", "file"],
    Placement: ["tags", "gpus", "cpus", "memory"],
    Timing: ["priority", "in", "at", "timeout", "retries"],
  };

  async run(): Promise<void> {
    const { args, flags } = await this.parse(Edit);
    const client = connect(flags);
    const changes = readChanges(flags);

    const id = await resolveId(client, args.id);
    await checkUploads(client, () => changedTarget(client, id, changes, flags), flags);
    const isByHand = Object.keys(changes).length === 0 && !flags.file && !flags["env-file"];
    const sent = flags.file && (await replacementIn(client, await client.task(id), flags.file));
    const edit = { ...changes, ...(sent?.file && { uploads: sent.file.fields.uploads }) };
    const task = isByHand
      ? await editByHand(client, id)
      : await withUploads({ ...flags, file: sent?.words }, (files, options) =>
          client.editTask(id, edit, { ...options, files }),
        );
    await warnOfLeftovers(task, flags);
    const done = task.state === "RUNNING" && task.group === null ? ", with the change" : "";
    await print(flags.json ? asJson(task) : `${taskSentence(task, Date.now())}${done}\n`);
  }
}

export function readChanges(flags: GivenFlags<typeof editFlags>): TaskChanges {
  const { env = [], unset = [], tags, unlabel = [], "rm-file": gone = [] } = flags;
  const options = readOptions(flags);
  const labels = { ...withNull(readList(unlabel)), ...options.labels };

  const environment = {
    ...readEnvFiles(flags["env-file"]),
    ...withNull(readList(unset)),
    ...readVariables(env, process.env),
  };
  return {
    ...(Object.keys(environment).length === 0 ? {} : { environment }),
    ...readSecretFlag(flags.secret),
    ...(tags === undefined ? {} : { tags: readList(tags) }),
    ...options,
    ...(Object.keys(labels).length === 0 ? {} : { labels }),
    ...withNull(clearable.filter((name) => options[name] === "")),
    ...(options.driverOptions && { driverOptions: withoutEmpty(options.driverOptions) }),
    ...(gone.includes(stdinFile) && options.stdin === undefined ? { stdin: null } : {}),
    ...(gone.length === 0 ? {} : { files: withNull(gone.map(withoutSlashes)) }),
  };
}

/** The readers of these flags refuse the empty value that clears them. */
function readOptions(flags: GivenFlags<typeof editFlags>) {
  const { "oom-policy": oomPolicy, "gpu-memory": gpuMemory, "kill-grace": killGrace } = flags;
  const filled = {
    "oom-policy": oomPolicy || undefined,
    "gpu-memory": gpuMemory || undefined,
    "kill-grace": killGrace || undefined,
  };
  return {
    ...readUserFields({ ...flags, ...filled }, Date.now()),
    ...(oomPolicy === "" && { oomPolicy: null }),
    ...(gpuMemory === "" && { gpuMemory: null }),
    ...(killGrace === "" && { killGrace: null }),
  };
}

const clearable = ["name", "cwd", "pool", "driver", "image"] as const;

function withoutEmpty<T>(given: Readonly<Record<string, T>>): Readonly<Record<string, T | null>> {
  return { ...given, ...withNull(Object.keys(given).filter((key) => given[key] === "")) };
}

/** In an edit, null removes an entry. */
function withNull(names: readonly string[]): Readonly<Record<string, null>> {
  return Object.fromEntries(names.map((name) => [name, null] as const));
}

const open: ReadonlySet<TaskView["state"]> = new Set(["SCHEDULED", "BLOCKED", "WAITING", "PAUSED"]);

/**
 * The edit is conditional on the revision shown, because the editor may stay open for a long time.
 */
async function editByHand(client: Client, id: string): Promise<TaskView> {
  if (!process.stdin.isTTY || !process.stdout.isTTY) {
    throw usage(
      `cannot open an editor without a terminal; pass the changes as flags, such as \`blanket edit ${id} --priority 5\`.`,
    );
  }
  const found = await client.task(id);
  // An empty edit makes the node report the claim now, before the user spends time in the editor.
  const task = open.has(found.state) ? found : await client.editTask(found.id, {});
  return editText(editableText(task), process.env, async (text) => {
    const changes = changesIn(text, task);
    if (changes !== undefined)
      return client.editTask(task.id, changes, { revision: task.revision });
    throw usage(`no changes were made to ${shortId(task.id)}.`);
  });
}
