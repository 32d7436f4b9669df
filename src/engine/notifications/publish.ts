import { taskMessage } from "../../core/notify/message.ts";
import { messageIdOf, type QueueOutcome } from "../../core/plugin/queue.ts";
import { causesOf, isFailedGroup } from "./causes.ts";
import type { ComposeDeps, Owed } from "./compose.ts";
import { maskFailures, maskReason, type Subject, taskSubject } from "./subjects.ts";

/** Sends outcomes to the queue plug-in that submitted their tasks. @throws if it did not confirm */
export async function publishOutcomes(
  deps: ComposeDeps,
  channel: string,
  batch: readonly Owed[],
): Promise<void> {
  const { ports, presenter } = deps;
  if (ports.publish === undefined) throw new Error(`this node does not have ${channel}`);
  const outcomes = batch.map(async ({ id, record, notice }): Promise<QueueOutcome> => {
    const task = presenter.show(record);
    const subject = await taskSubject(deps, record);
    const shown = { ...task, reason: maskReason(subject, task) };
    const { reason = null, at } = taskMessage(id, notice, shown, undefined);
    return {
      id: messageIdOf(channel, task.key ?? ""),
      task: task.id,
      state: task.state,
      exit_code: task.exitCode,
      reason,
      node: task.node,
      ended_at: at,
      ...(isFailedGroup(record, notice) && { failed: await failedIn(deps, record, subject) }),
    };
  });
  await ports.publish(channel, await Promise.all(outcomes));
}

/** Null if they cannot be read, which must not hold up the queue. */
async function failedIn(deps: ComposeDeps, group: Owed["record"], own: Subject) {
  const found = await causesOf(deps, group)
    .then(({ first }) => maskFailures(deps, first, own))
    .catch(() => null);
  return found?.failed.map(({ exitCode, ...rest }) => ({ ...rest, exit_code: exitCode })) ?? null;
}
