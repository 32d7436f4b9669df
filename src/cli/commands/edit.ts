import { Command } from "@oclif/core/command";

import type { Client } from "../../client/client.ts";
import type { TaskChanges } from "../../client/edit.ts";
import { BlanketError } from "../../core/errors.ts";
import type { TaskView } from "../../core/task/task-view.ts";
import { changesIn, editableText } from "../actions/edit-text.ts";
import { asJson } from "../actions/submit.ts";
import { idArgument, resolveId } from "../actions/task-ids.ts";
import { connect } from "../connect/connect.ts";
import { connectionFlags, jsonFlag, type FlagTable, type GivenFlags } from "../flags/flag-table.ts";
import { oclifFlags } from "../flags/oclif-flags.ts";
import { readList } from "../flags/read-flag.ts";
import {
  readPriority,
  readStart,
  readUpload,
  readVariables,
  startFlags,
} from "../flags/task-flags.ts";
import { taskSentence } from "../present/sentence.ts";
import { shortId } from "../present/short-id.ts";
import { print } from "../terminal/terminal.ts";
import { editText } from "../terminal/text-editor.ts";

const editFlags = {
  env: {
    kind: "texts",
    char: "e",
    value: "NAME=VALUE",
    summary: "Set a variable, as in `submit`; repeatable. The others stay.",
  },
  unset: { kind: "texts", value: "NAME", summary: "Take a variable away; repeatable." },
  tags: {
    kind: "text",
    value: "TAGS",
    summary:
      "All tags that a worker must have, in place of those that the task has, also from its type; '' for none.",
  },
  priority: { kind: "text", value: "N", summary: "Higher runs first." },
  ...startFlags,
  file: {
    kind: "texts",
    char: "f",
    value: "PATH[:DEST]",
    summary: "Add or replace a file of the task's directory; repeatable.",
  },
  "rm-file": { kind: "texts", value: "DEST", summary: "Take a file away; repeatable." },
  ...connectionFlags,
  ...jsonFlag,
} as const satisfies FlagTable;

export class Edit extends Command {
  static override summary = "Change what a task will run with, until it is claimed.";
  static override description = [
    "A task is locked when it is executed, not when it is added. After that the command ends with 5 and says who claimed the task, and when. Between two attempts a task can be edited again.",
    "All flags of one command are one edit: all of it counts, or nothing. Without flags the task opens in $VISUAL, $EDITOR or vi, also with its times and onLost; if somebody else edits it meanwhile yours is refused, and your text is kept.",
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

  async run(): Promise<void> {
    const { args, flags } = await this.parse(Edit);
    const client = connect(flags);
    const changes = readChanges(flags);
    const files = (flags.file ?? []).map(readUpload);
    const id = await resolveId(client, args.id);
    const isByHand = Object.keys(changes).length === 0 && files.length === 0;
    const task = isByHand
      ? await editByHand(client, id)
      : await client.editTask(id, changes, { files });
    await print(flags.json ? asJson(task) : `${taskSentence(task, Date.now())}\n`);
  }
}

function readChanges(flags: GivenFlags<typeof editFlags>): TaskChanges {
  const { env = [], unset = [], tags, priority, "rm-file": gone = [] } = flags;
  const notBefore = readStart(flags.in, flags.at, Date.now());
  const environment = { ...withNull(unset), ...readVariables(env, process.env) };
  return {
    ...(Object.keys(environment).length === 0 ? {} : { environment }),
    ...(tags === undefined ? {} : { tags: readList(tags) }),
    ...(priority === undefined ? {} : { priority: readPriority(priority) }),
    ...(notBefore === undefined ? {} : { notBefore }),
    ...(gone.length === 0 ? {} : { files: withNull(gone) }),
  };
}

/** Takes each of them away. */
function withNull(names: readonly string[]): Readonly<Record<string, null>> {
  return Object.fromEntries(names.map((name) => [name, null] as const));
}

const open: ReadonlySet<TaskView["state"]> = new Set(["SCHEDULED", "BLOCKED", "WAITING", "PAUSED"]);

/** Holds the edit to the revision that was shown: writing it may take long. */
async function editByHand(client: Client, id: string): Promise<TaskView> {
  if (!process.stdin.isTTY || !process.stdout.isTTY) {
    throw new BlanketError(
      "COMMAND_INVALID",
      `say what to change, such as \`blanket edit ${id} --priority 5\`; there is no terminal for an editor.`,
    );
  }
  const found = await client.task(id);
  // The node says who claimed it, before anybody has written anything.
  const task = open.has(found.state) ? found : await client.editTask(found.id, {});
  return editText(editableText(task), process.env, async (text) => {
    const changes = changesIn(text, task);
    if (changes !== undefined)
      return client.editTask(task.id, changes, { revision: task.revision });
    throw new BlanketError("COMMAND_INVALID", `nothing was changed in ${shortId(task.id)}.`);
  });
}
