import type { Client } from "../../client/client.ts";
import { isFinal, type TaskState } from "../../core/task/state.ts";
import type { TaskView } from "../../core/task/task-view.ts";
import { connect } from "../connect/connect.ts";
import {
  connectionFlags,
  filterFlags,
  jsonFlag,
  type FlagTable,
  type GivenFlags,
} from "../flags/flag-table.ts";
import { taskSentence } from "../present/sentence.ts";
import { confirm, say } from "../terminal/terminal.ts";
import { forEachId, taskChangesAtOnce } from "./for-each-id.ts";
import { asJson } from "./submit.ts";
import { chosenOfName, readAllFilter, resolveBatches, taskCount } from "./task-ids.ts";

export const changeFlags = {
  ...filterFlags,
  yes: { kind: "switch", char: "y", summary: "Skip the confirmation prompt." },
  quiet: { kind: "switch", char: "q", summary: "Print only task ids." },
  ...connectionFlags,
  ...jsonFlag,
} as const satisfies FlagTable;

export const forceFlag = {
  force: {
    kind: "switch",
    summary: "Give up on HELD tasks, even though they may still be running.",
  },
} as const satisfies FlagTable;

/** Help text shared by the commands that take {@link forceFlag}. */
export const heldAdvice = [
  "A task is HELD if its node is unreachable; it may still be running there. `cancel` takes effect when that node returns. A task is also HELD if a majority of its voters are unreachable, and then `cancel` fails.",
  "--force gives up on a HELD task immediately and marks it LOST until its nodes return and report the real outcome. Because the task may still be running, `retry --force` can run it twice. --force asks for confirmation unless you pass -y.",
].join("\n\n");

export interface TaskChange<Task extends TaskView> {
  /** Used in the confirmation prompt: `Cancel 3 tasks?`. */
  readonly verb: string;
  /** The states that `all` selects if --states is not given. */
  readonly states: readonly TaskState[];
  /** Whether `all` then also selects the tasks that wait for `restore --resume`. */
  readonly withRestored?: boolean;
  /** Whether `all` leaves out old tasks, unless the filter has a time. */
  readonly isRecentOnly?: boolean;
  /** Whether `all` leaves out tasks that were already retried. */
  readonly skipsRetried?: boolean;
  /** Whether a task must wait for the change of the tasks that it depends on. */
  readonly isOrdered?: boolean;
  /** A warning that the user must confirm before anything changes. */
  readonly risk?: string | undefined;
  /** Says what the change will do to a task, before that warning. */
  readonly preview?: ((client: Client, id: string) => Promise<void>) | undefined;
  change(client: Client, id: string): Promise<Task>;
  /** Formats the result. Defaults to the task's state. */
  readonly tell?: (task: Task, now: number) => string;
  /** The caller prints the results itself. */
  readonly isSilent?: boolean;
}

/** Applies a change to each task and prints the result. Returns the resulting tasks. */
export async function changeTasks<Task extends TaskView>(
  words: readonly string[],
  flags: GivenFlags<typeof changeFlags>,
  {
    verb,
    states,
    withRestored,
    skipsRetried,
    isOrdered,
    isRecentOnly,
    risk,
    preview,
    change,
    tell = taskSentence,
    isSilent,
  }: TaskChange<Task>,
): Promise<readonly Task[]> {
  const filter = readAllFilter(words, flags);
  const client = connect(flags);
  const yes = flags.yes === true;
  const all = { verb, states, withRestored, skipsRetried, filter, yes: yes || risk !== undefined };
  const batches = await resolveBatches(client, words, { ...all, isOrdered, isRecentOnly });
  const ids = batches.flat();
  if (preview) for (const id of ids) await preview(client, id);
  if (risk !== undefined && !yes && ids.length > 0) {
    await confirm(`${risk} ${verb} ${taskCount(ids.length)} anyway?`);
  }
  const changed: Task[] = [];
  async function changeOne(id: string): Promise<string> {
    const task = await change(client, id).catch((error: unknown) => {
      // `retry` may well mean a task that has ended.
      if (risk !== undefined || states.some(isFinal)) throw error;
      return change(client, chosenOfName(error));
    });
    changed.push(task);
    if (isSilent) return "";
    if (flags.json === true) return asJson(task);
    return flags.quiet === true ? `${task.id}\n` : `${tell(task, Date.now())}\n`;
  }
  const atOnce = preview ? 1 : taskChangesAtOnce;
  for (const batch of batches) await forEachId(batch, changeOne, atOnce);
  // Among many results, single errors are easy to miss.
  const failed = ids.length - changed.length;
  if (failed > 1) say(`could not ${verb.toLowerCase()} ${failed} of ${taskCount(ids.length)}`);
  return changed;
}
