import { expect } from "vitest";

import { statedReason } from "../../../src/core/task/state.ts";
import type { TaskView } from "../../../src/core/task/task-view.ts";
import type { TestNode } from "../../support/node.ts";

/** @throws unless the status is 2xx */
export async function call<T>(node: TestNode, method: string, path: string, body?: unknown) {
  const response = await successful(node.request(method, path, body));
  return (await response.json()) as T;
}

/** @throws unless the status is 2xx */
export async function getText(node: TestNode, path: string): Promise<string> {
  return (await successful(node.request("GET", path))).text();
}

export function listTasks(node: TestNode): Promise<readonly TaskView[]> {
  return call(node, "GET", "/task/?limit=10000");
}

/** Submits a task with uploads, given as contents by path. */
export async function submitWithFiles(
  node: TestNode,
  task: object,
  files: Readonly<Record<string, string>>,
): Promise<TaskView> {
  const body = new FormData();
  body.set("data", JSON.stringify(task));
  for (const [path, content] of Object.entries(files)) body.set(path, new Blob([content]), path);
  const response = await successful(fetch(`${node.url}/task/`, { method: "POST", body }));
  return (await response.json()) as TaskView;
}

/** The body of a submission that runs a bash script. */
export function script(command: string, fields: object = {}): Record<string, unknown> {
  return { type: "bash_task", environment: { DEFAULT_COMMAND: command }, ...fields };
}

/** A line of bash that blocks until the test creates the file. */
export function waitForFile(path: string): string {
  return `until [ -e '${path}' ]; do sleep 0.1; done`;
}

/** A pattern for `toMatchObject`: every field is equal, but `reason` may be reworded. */
export function sameTask(task: TaskView): object {
  // Releases before 0.3.0 give no reason for most failures.
  const anyWording = ({ reason }: { readonly reason: string | null }) =>
    expect.toSatisfy(
      (now) => (statedReason({ reason: now }) === null) === (statedReason({ reason }) === null),
    );
  return {
    ...task,
    reason: anyWording(task),
    attempts: task.attempts.map((attempt) => ({ ...attempt, reason: anyWording(attempt) })),
  };
}

async function successful(request: Promise<Response>): Promise<Response> {
  const response = await request;
  if (response.ok) return response;
  throw new Error(`${response.url} returned ${response.status}: ${await response.text()}`);
}
