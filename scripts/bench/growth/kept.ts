import { join } from "node:path";
import { setTimeout as delay } from "node:timers/promises";

import { limits } from "../../../src/core/limits.ts";
import type { TaskRecord } from "../../../src/core/record/record.ts";
import { sha256 } from "../../../src/node/sha256.ts";
import { inDirectory } from "../bench-node.ts";
import type { Figure } from "../figure.ts";
import { blanketEach } from "../latency.ts";
import { exactCpuMs, memoryMb, writtenBytes } from "../process-facts.ts";
import { seedFinished } from "../seed.ts";
import { listP99, using } from "./growth.ts";

/** Two rounds of the cleaner. */
const idleMs = 125_000;
/** For the writes that follow a start. */
const settleMs = 10_000;

/** Tasks that stay should cost no more than a million that retention will delete. */
export const kept: Figure = {
  id: "kept",
  title: "A long history: one node whose ended tasks all stay",
  measure: ({ quick, sizes }) =>
    inDirectory(async (directory) => {
      const tasks = sizes?.[0] ?? (quick ? 2_000 : limits.stayingTasksMax);
      await using(directory, 2, (node) => blanketEach(node, 1));
      await seedFinished(join(directory, "data", "store"), tasks, 0, asPeopleSubmit);
      // This start builds the summaries.
      await using(directory, 0, async () => undefined);
      return using(directory, 2, async (node) => {
        const listMs = await listP99(node, tasks, quick);
        const { rss } = memoryMb(node.pid);
        await delay(quick ? 1_000 : settleMs);
        const before = { bytes: writtenBytes(node.pid), cpuMs: exactCpuMs(node.pid) };
        const waitMs = quick ? 1_000 : idleMs;
        await delay(waitMs);
        const written = writtenBytes(node.pid) - before.bytes;
        const cpu = (100 * (exactCpuMs(node.pid) - before.cpuMs)) / waitMs;
        const size = `${tasks.toLocaleString("en")} kept`;
        return [
          {
            what: `start, ${size}`,
            value: node.startedInMs / 1_000,
            unit: "s",
            budget: { atMost: 3.6 },
          },
          { what: `RSS, ${size}`, value: rss, unit: "MB", budget: { atMost: 405 } },
          { what: `listing, p99, ${size}`, value: listMs, unit: "ms", budget: { atMost: 16 } },
          {
            what: `written while idle, ${size}`,
            value: written,
            unit: "B",
            budget: { atMost: 0 },
          },
          { what: `CPU while idle, ${size}`, value: cpu, unit: "%" },
        ];
      });
    }),
};

/** Each task has its own name, and every tenth its own upload. So no rows share memory. */
function asPeopleSubmit(record: TaskRecord, number: number): TaskRecord {
  const upload = { path: "input", sha256: sha256(String(number)), sizeBytes: 1 };
  const own = { name: `trial-${number}`, files: number % 10 === 0 ? [upload] : [] };
  return { ...record, decided: { ...record.decided, spec: { ...record.decided.spec, ...own } } };
}
