/** The REST calls of the ledgers. */
import type { TaskView } from "../../src/core/task/task-view.ts";
import type { NodeApi } from "../support/node.ts";

export type Api = Pick<NodeApi, "request">;

/** Returns the task's id, or undefined if the node did not confirm it. It may then still run. */
export async function trySubmit(node: Api | undefined, body: unknown): Promise<string | undefined> {
  try {
    const answer = await node?.request("POST", "/task/", body);
    const task = (await answer?.json()) as TaskView;
    return answer?.status === 201 ? task.id : undefined;
  } catch (error) {
    // This is how `fetch` reports that the node is down, or was killed during the response.
    if (error instanceof TypeError) return undefined;
    throw error;
  }
}

export async function read<Body>(node: Api, path: string): Promise<Body> {
  const answer = await node.request("GET", path);
  if (!answer.ok) throw new Error(`GET ${path}: ${answer.status} ${await answer.text()}`);
  return (await answer.json()) as Body;
}

/** Lists the tasks that match `filter`, created from about `since` (Unix milliseconds). */
export function listSince(node: Api, since: number, filter: string): Promise<readonly TaskView[]> {
  // A node records the creation time before it confirms the submission.
  const createdAfter = new Date(since - 60_000).toISOString();
  return read(node, `/task/?limit=10000&createdAfter=${createdAfter}&${filter}`);
}
