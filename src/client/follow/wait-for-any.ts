import { BlanketError } from "../../core/errors.ts";
import { isFinal } from "../../core/task/state.ts";
import type { TaskView } from "../../core/task/task-view.ts";
import { hasCode } from "../failures.ts";
import { type ListSource, sharedPolls } from "./shared-polls.ts";
import { pollTask, type WaitOptions } from "./wait.ts";

/** Limits polling to 500 requests/s in total. A node allows 1,000 per client address. */
export const pauseMsEach = 2;
/** Enough requests to hide latency, and few enough for the connections over ssh. */
const atOnceMax = 6;

interface AnyOptions extends Omit<WaitOptions, "until"> {
  /** True if a task counts although it has not ended. */
  readonly isThere?: ((task: TaskView) => boolean) | undefined;
}

/**
 * Returns the task that ends first, also if several have ended already.
 * @throws WAIT_TIMEOUT after `timeoutMs`
 */
export async function waitForAny(
  source: ListSource,
  ids: readonly [string, ...string[]],
  { isThere = () => false, ...options }: AnyOptions = {},
): Promise<TaskView> {
  // A name may become ambiguous during the wait, so it is used only until the id is known.
  let known: readonly string[] = ids;
  const poll = sharedPolls(source, ids.length);

  async function foremost(): Promise<TaskView> {
    const tasks: TaskView[] = [];
    // Only the first round needs a request for each task.
    const atOnce = known === ids ? atOnceMax : known.length;
    for (let from = 0; from < known.length; from += atOnce)
      tasks.push(...(await Promise.all(known.slice(from, from + atOnce).map(poll))));
    known = tasks.map(({ id }) => id);
    const ended = tasks.filter(({ state }) => isFinal(state));
    const [first] = ended.toSorted((a, b) => endOf(a) - endOf(b));
    return first ?? tasks.find(isThere) ?? (tasks[0] as TaskView);
  }

  const waiting = { ...options, until: isThere, pauseMsMin: ids.length * pauseMsEach };
  return pollTask({ task: foremost }, ids[0], waiting).catch((error: unknown) => {
    if (!hasCode(error, "WAIT_TIMEOUT") || ids.length === 1) throw error;
    const message = `timed out waiting for one of ${ids.length} tasks; run the command again to keep waiting.`;
    throw new BlanketError("WAIT_TIMEOUT", message, { ids: known });
  });
}

function endOf({ finishedAt, createdAt }: TaskView): number {
  return Date.parse(finishedAt ?? createdAt);
}
