import type { Client } from "../../client/client.ts";
import { limits } from "../../core/limits.ts";
import type { TaskState } from "../../core/task/state.ts";
import type { TaskView } from "../../core/task/task-view.ts";
import { connect } from "../connect/connect.ts";
import { readAllFilter } from "../flags/filter.ts";
import {
  connectionFlags,
  filterFlags,
  jsonFlag,
  type FlagTable,
  type GivenFlags,
} from "../flags/flag-table.ts";
import { taskSentence } from "../present/sentence.ts";
import { confirm, outliveReaders } from "../terminal/terminal.ts";
import { forEachId } from "./for-each-id.ts";
import { asJson } from "./submit.ts";
import { resolveIds, taskCount } from "./task-ids.ts";

/** Flags of commands that change tasks. */
export const changeFlags = {
  ...filterFlags,
  limit: { ...filterFlags.limit, fallback: "10000" },
  yes: { kind: "switch", char: "y", summary: "With `all`: do not ask." },
  quiet: { kind: "switch", char: "q", summary: "Print ids only." },
  ...connectionFlags,
  ...jsonFlag,
} as const satisfies FlagTable;

/** For changes that may be made to a task whose node is away. */
export const forceFlag = {
  force: {
    kind: "switch",
    summary: "Also a HELD task, which its node may still run; asks first, unless -y is given.",
  },
} as const satisfies FlagTable;

/** What has to be known before {@link forceFlag} is used. */
export const heldAdvice =
  "A task whose node is away is HELD: it may still run there. `cancel` then ends it when that node is back, and says so. A task is HELD, too, while most of the nodes that decide about it are away: then it can't even be cancelled. --force gives it up now, for `retry` and `cancel` alike: it is LOST, until its nodes are back and tell how it truly ended. It is the one way in which a task may run twice, so it asks first, unless -y is given.";

/** A change that can be asked for one task after the other. */
export interface TaskChange {
  /** For the question in front of many: `Cancel 3 tasks?`. */
  readonly verb: string;
  /** What `all` stands for unless states are named. */
  readonly states: readonly TaskState[];
  /** What may go wrong: said, and asked about, before anything is done. */
  readonly risk?: string | undefined;
  change(client: Client, id: string): Promise<TaskView>;
  /** Says how the task stands then, where that takes more than its state. */
  readonly tell?: (task: TaskView, now: number) => string;
}

/** Changes the tasks that were named and tells of each how it stands then. */
export async function changeTasks(
  words: readonly string[],
  flags: GivenFlags<typeof changeFlags>,
  { verb, states, risk, change, tell = taskSentence }: TaskChange,
): Promise<void> {
  const filter = readAllFilter(words, flags, limits.bulkTasksMax);
  const client = connect(flags);
  const yes = flags.yes === true;
  const all = { verb, states, filter, yes: yes || risk !== undefined };
  const ids = await resolveIds(client, words, all);
  if (risk !== undefined && !yes && ids.length > 0) {
    await confirm(`${risk} ${verb} ${taskCount(ids.length)} all the same?`);
  }
  outliveReaders();
  await forEachId(ids, async (id) => {
    const task = await change(client, id);
    if (flags.json === true) return asJson(task);
    return flags.quiet === true ? `${task.id}\n` : `${tell(task, Date.now())}\n`;
  });
}
