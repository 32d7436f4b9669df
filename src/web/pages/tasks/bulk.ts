import type { Answer, Body } from "../../../client/api/endpoint.ts";
import { actionStates } from "../../../core/task/bulk-action.ts";
import { changed, fieldsOf, type Filter, isOn, statesOf, valueOf } from "./filter.ts";

export type Verb = "cancel" | "retry" | "remove";

type Failure = Answer<"POST /task/bulk">["failures"][number];
type BulkBody = Body<"POST /task/bulk">;

export type SendBulk = (body: BulkBody) => Promise<Answer<"POST /task/bulk">>;

export interface Outcome {
  readonly done: number;
  readonly failures: readonly Failure[];
  /** Matching tasks that no request reached. */
  readonly left: number;
  /** The error of a request that failed as a whole. */
  readonly error?: unknown;
}

export const words = {
  cancel: {
    label: "Cancel",
    past: "cancelled",
    rule: "A task that has ended cannot be cancelled.",
  },
  retry: {
    label: "Retry",
    past: "retried",
    rule: "Only a task that failed or was cancelled can be retried, and only once. To run it again, retry its latest retry.",
  },
  remove: { label: "Remove", past: "removed", rule: "A task may have been removed already." },
} as const;

interface Asked {
  readonly verb: Verb;
  readonly filter: Filter;
  /** The caller's token may change only its own tasks. */
  readonly isOwnOnly: boolean;
}

/** The rules by which an action leaves a task out. A dry run does not say which one applied. */
function rulesText({ verb, filter, isOwnOnly }: Asked): string {
  const { past, rule } = words[verb];
  const rules = [
    rule,
    skipsMembers(verb, filter) && `A member is ${past} only with its group.`,
    isOwnOnly && "You can change only your own tasks.",
  ];
  return rules.filter(Boolean).join(" ");
}

export function nothingText(asked: Asked, selected: number): string {
  const subject = selected === 1 ? "This task cannot" : `None of these ${tasksText(selected)} can`;
  return `${subject} be ${words[asked.verb].past}. ${rulesText(asked)}`;
}

export function leftOutText(asked: Asked, count: number): string {
  return `${tasksText(count)} ${count === 1 ? "is" : "are"} left out. ${rulesText(asked)}`;
}

export function tasksText(count: number): string {
  return `${count.toLocaleString("en")} ${count === 1 ? "task" : "tasks"}`;
}

/**
 * The request for the matching tasks that the action applies to, or undefined if there can be none.
 * The node takes `states` literally, so a list of ended tasks would also retry the successful ones.
 */
export function bulkBody(action: Verb, filter: Filter): BulkBody | undefined {
  const asked = statesOf(valueOf(filter, "states"));
  const states = actionStates[action].filter(
    (state) => asked.length === 0 || asked.includes(state),
  );
  if (states.length === 0) return undefined;
  const members = skipsMembers(action, filter) ? { members: "" } : {};
  return { action, filter: fieldsOf(changed(filter, { ...members, states: states.join() })) };
}

/** A member is retried or removed only with its group. */
function skipsMembers(action: Verb, filter: Filter): boolean {
  return action !== "cancel" && isOn(filter, "members");
}

/** Repeats the request until it has reached the `matched` tasks, because one request is limited. */
export async function runBulk(send: SendBulk, body: BulkBody, matched: number): Promise<Outcome> {
  const failures = new Map<string, Failure>();
  let [done, left] = [0, matched];
  try {
    for (;;) {
      const answer = await send(body);
      for (const failure of answer.failures) failures.set(failure.id, failure);
      done += answer.done;
      left = Math.max(0, answer.matched - answer.done - answer.failures.length);
      // A retried group that fails at once matches again, so the first count bounds the loop.
      if (left === 0 || answer.done === 0 || done >= matched) break;
    }
    return { done, failures: [...failures.values()], left };
  } catch (error) {
    return { done, failures: [...failures.values()], left, error };
  }
}
