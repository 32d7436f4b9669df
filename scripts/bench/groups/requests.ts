import { type Client, createClient } from "../../../src/client/client.ts";
import type { TaskView } from "../../../src/core/task/task-view.ts";
import { noopType } from "../bench-node.ts";
import { connect } from "../keep-alive.ts";

export async function withClient<T>(url: string, act: (client: Client) => Promise<T>): Promise<T> {
  const client = createClient({ url });
  try {
    return await act(client);
  } finally {
    client.close();
  }
}

/** Waits in one request, because polling would add to the node's CPU time. */
export async function runToSuccess(url: string, body: object): Promise<TaskView> {
  const connection = connect(url);
  const answer = await connection
    .ask("POST", "/task/?wait=5m", JSON.stringify(body))
    .finally(() => connection.close());
  const task = JSON.parse(answer.toString()) as TaskView;
  if (task.state !== "SUCCESS") throw new Error(`${task.id} is ${task.state}: ${task.reason}`);
  return task;
}

/** A workflow in which each step needs the one before it. */
export function chain(steps: number, keys = `type = "${noopType}"`): string {
  return Array.from({ length: steps }, (_, number) =>
    step(number, number === 0 ? [] : [number - 1], keys),
  ).join("\n");
}

/** A workflow with a first step, a last step, and all others side by side between them. */
export function fan(steps: number): string {
  const keys = `type = "${noopType}"`;
  const middle = Array.from({ length: steps - 2 }, (_, index) => index + 1);
  return [
    step(0, [], keys),
    ...middle.map((number) => step(number, [0], keys)),
    step(steps - 1, middle, keys),
  ].join("\n");
}

function step(number: number, needs: readonly number[], keys: string): string {
  const names = JSON.stringify(needs.map((need) => `s${need}`));
  return `[steps.s${number}]\n${keys}\nneeds = ${names}\n`;
}
