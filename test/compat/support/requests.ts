import { expect } from "vitest";

import { statedReason } from "../../../src/core/task/state.ts";
import type { TaskView } from "../../../src/core/task/task-view.ts";
import { backsOff } from "../../support/back-off.ts";
import { eventually } from "../../support/eventually.ts";
import { signed } from "../../support/hooks.ts";
import type { TestNode } from "../../support/node.ts";
import { withinMs } from "./builds.ts";

/** @throws unless the status is 2xx */
export async function call<T>(node: TestNode, method: string, path: string, body?: unknown) {
  const response = await successful(node.request(method, path, body));
  return (await response.json()) as T;
}

/** @throws unless the status is 2xx */
export async function getText(node: TestNode, path: string): Promise<string> {
  return (await successful(node.request("GET", path))).text();
}

/** Sends a request with an access token, and returns any response. */
export async function callAs(
  token: string,
  { url }: TestNode,
  method: string,
  path: string,
  body?: object,
) {
  const headers = { authorization: `Bearer ${token}` };
  const send = () => fetch(url + path, { method, headers, body: JSON.stringify(body) });
  let response = await send();
  while (await backsOff(response)) response = await send();
  return { status: response.status, body: await response.json() };
}

export async function createToken(node: TestNode, fields: object): Promise<string> {
  return (await call<{ token: string }>(node, "POST", "/token/", fields)).token;
}

/** Delivers an event to the hook `push` as GitHub does, again and again until it is decided. */
export function deliver({ url }: TestNode, event: object, secret?: string) {
  const send = async () => {
    const response = await fetch(`${url}/hook/push`, { method: "POST", ...signed(event, secret) });
    const result = { status: response.status, body: await response.json() };
    return ![202, 429, 503].includes(result.status) && result;
  };
  return eventually("the delivery is decided", send, withinMs);
}

export async function untilEnded(node: TestNode, id: string): Promise<TaskView> {
  const ended = async () => {
    const task = await node.task(id);
    return task.finishedAt !== null && task;
  };
  return eventually(`${id} ends`, ended, withinMs);
}

export async function succeeds(node: TestNode, id: string): Promise<void> {
  expect(await untilEnded(node, id)).toMatchObject({ state: "SUCCESS" });
}

/** Waits for the task to succeed, and returns its stdout. */
export async function outputOf(node: TestNode, id: string): Promise<string> {
  await succeeds(node, id);
  return getText(node, `/task/${id}/log/raw`);
}

/** Lets the node run the commands that wait for this tag. */
export async function addWorker(node: TestNode, tag: string): Promise<void> {
  await call(node, "POST", "/worker/", { tags: [tag, "bash", "unix"] });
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
  // A task that has run no command shows the type file that ships with the node. Up to 0.5.0, a
  // type without a timeout has an hour.
  const showsType = task.attempt === 0 || Boolean(task.group);
  return {
    ...task,
    ...(showsType && { typeDigest: expect.any(String) }),
    ...(showsType && task.timeout === 3_600 && { timeout: expect.toBeOneOf([0, 3_600]) }),
    reason: anyWording(task),
    attempts: task.attempts.map((attempt) => ({ ...attempt, reason: anyWording(attempt) })),
  };
}

async function successful(request: Promise<Response>): Promise<Response> {
  const response = await request;
  if (response.ok) return response;
  throw new Error(`${response.url} returned ${response.status}: ${await response.text()}`);
}
