import type { BlanketError } from "../core/errors.ts";
import { referencesOf } from "../core/input/task-list.ts";
import { noTimeout, requestOf } from "./api/call.ts";
import { answeredError, notBlanket } from "./failures.ts";
import { type Http, parseJson } from "./http.ts";
import {
  sendKeyed,
  submittedTask,
  type AnsweredTask,
  type NewTask,
  type SubmittedTask,
  withKey,
  bodyOf,
} from "./submit.ts";

export type ListOutcome =
  | ({ readonly kind: "submitted" } & SubmittedTask)
  | { readonly kind: "refused"; readonly error: BlanketError };

/** One element of the response array. */
interface Answered {
  readonly status: number;
  /** Absent if the task was rejected. The element is then a normal error body. */
  readonly task?: AnsweredTask;
}

export async function submitTasks(
  http: Http,
  given: readonly NewTask[],
): Promise<readonly ListOutcome[]> {
  const tasks = given.map((task) => withKey(task, http));
  // The node writes a chain of dependent tasks one by one, and is silent until the last.
  const timeout = tasks.some((task) => referencesOf(task).length > 0) ? noTimeout : {};
  const request = requestOf("POST /task/", {}, tasks.map(bodyOf), timeout);
  const { text } = await sendKeyed(http, request, tasks);
  const answers = parseJson(http.url, text);
  if (!Array.isArray(answers)) throw notBlanket(http.url);
  return answers.map((answer: Answered) => {
    const { status, task } = answer;
    return task === undefined
      ? { kind: "refused", error: answeredError(http.url, status, JSON.stringify(answer)) }
      : { kind: "submitted", ...submittedTask(status, task) };
  });
}
