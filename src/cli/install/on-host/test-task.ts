import { undefinedIf } from "../../../core/errors.ts";
import { failureText } from "../../present/task-detail.ts";
import { failure } from "../request.ts";
import type { Installation } from "./installation.ts";
import { clientOf, selfOf } from "./own-node.ts";

const type = "echo_task";
const testMsMax = 30_000;

/**
 * Returns the end of a sentence about the node. If all its slots are busy, this waits `busyMs` for
 * one. @throws INSTALL_FAILED
 */
export async function runTestTask(site: Installation, name: string, busyMs = 0): Promise<string> {
  const [client, self] = [clientOf(site), await selfOf(site)];
  const isIdle = self.slots.free > 0;
  if (self.cordoned || self.slots.total === 0 || !(type in self.types) || !(isIdle || busyMs > 0))
    return "and takes no test task now";
  // It goes before the queue, which could otherwise take every slot that becomes free.
  const fields = { type, name, tags: [`node:${self.name}`], priority: 1_000, notify: { to: [] } };
  const { id } = (await client.submit(fields)).task;
  const timeoutMs = isIdle ? testMsMax : busyMs;
  const task = await client.wait(id, { timeoutMs }).catch(undefinedIf("WAIT_TIMEOUT"));
  if (task?.state === "SUCCESS") return "and has run a test task";
  const joined = `${self.name} is in the cluster, but its test task`;
  if (task) throw failure(`${joined} failed: ${failureText(task)}`);
  const [{ summary }, { slots }] = [await client.why(id), await selfOf(site)];
  await client.cancelTask(id).catch(() => undefined);
  if (!isIdle || slots.free === 0) return "but had no free slot for a test task";
  throw failure(`${joined} did not end: ${summary}`);
}
