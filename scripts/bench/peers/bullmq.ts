import { existsSync } from "node:fs";
import { createRequire } from "node:module";
import { join } from "node:path";
import { fileURLToPath } from "node:url";

import { inDirectory } from "../bench-node.ts";
import { timed } from "../command.ts";
import { withRedis, withService } from "./service.ts";
import { versionOf } from "./shell-tools.ts";
import { cacheDirectory, expectCount, untilCounted, type Tool, type Workload } from "./tool.ts";

/** The part of BullMQ's `Queue` that is used here. The project does not depend on its types. */
interface Queue {
  addBulk(jobs: readonly { name: string; data: { command: string } }[]): Promise<unknown>;
  getCompletedCount(): Promise<number>;
  getCompleted(from: number, to: number): Promise<readonly { readonly returnvalue: string }[]>;
  close(): Promise<void>;
}

const library = join(cacheDirectory, "node_modules/bullmq");
const load = createRequire(import.meta.url);
const worker = fileURLToPath(new URL("bullmq-worker.ts", import.meta.url));
const bulkLength = 1_000;

/** One worker process, which keeps each task's output as the job's return value. */
export const bullmq: Tool = {
  name: "BullMQ",
  durability: "Redis syncs every write (`appendfsync always`)",
  version() {
    const redis = versionOf("redis-server", "--version");
    if (redis === undefined || !existsSync(library)) return undefined;
    return `${load(join(library, "package.json")).version} on Redis ${redis}`;
  },
  use: (workload, act) =>
    inDirectory((directory) =>
      withRedis(directory, (port) => {
        const argv = [process.execPath, worker, library, `${port}`, `${workload.slots}`] as const;
        return withService({ argv, directory, ready: /^ready$/ }, async () => {
          const connection = { host: "127.0.0.1", port };
          const queue: Queue = new (load(library).Queue)("bench", { connection });
          try {
            return await act((tasks) => round(queue, workload, tasks));
          } finally {
            await queue.close();
          }
        });
      }),
    ),
};

async function round(
  queue: Queue,
  { name, command, outputBytes }: Workload,
  tasks: number,
): Promise<number> {
  const earlier = await queue.getCompletedCount();
  const ms = await timed(async () => {
    for (let left = tasks; left > 0; left -= bulkLength) {
      const length = Math.min(bulkLength, left);
      await queue.addBulk(Array.from({ length }, () => ({ name, data: { command } })));
    }
    await untilCounted(tasks, async () => (await queue.getCompletedCount()) - earlier);
  });
  const newest = await queue.getCompleted(0, tasks - 1);
  const bytes = newest.reduce((sum, { returnvalue }) => sum + returnvalue.length, 0);
  expectCount("bytes of output from BullMQ", bytes, tasks * outputBytes);
  return ms;
}
