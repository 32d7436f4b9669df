import { statSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as delay } from "node:timers/promises";

import { type BenchNode, inDirectory, launcher, withNode } from "../bench-node.ts";
import { run, timed } from "../command.ts";
import type { Figure, Row } from "../figure.ts";
import { blanketEach } from "../latency.ts";
import { memoryMb } from "../process-facts.ts";
import { seedFinished } from "../seed.ts";
import { submitMany } from "../submit-many.ts";
import { using } from "./growth.ts";

export const backup: Figure = {
  id: "backup",
  title: "Backup and restore of one node with many ended tasks",
  measure: ({ quick }) =>
    inDirectory(async (directory) => {
      const tasks = quick ? 2_000 : 100_000;
      const file = join(directory, "backup");
      await using(directory, 2, (node) => blanketEach(node, 1));
      await seedFinished(join(directory, "data", "store"), tasks);
      // The first start rebuilds the summaries, which would raise the baseline.
      await using(directory, 0, async () => undefined);
      const rows = await using(directory, 2, (node) => backupRows(node, file, tasks, quick));
      const restoreMs = await withNode(2, async (node) => {
        const ms = await timed(() => run(launcher, ["restore", "-u", node.url, file]));
        if ((await node.count("SUCCESS")) <= tasks) throw new Error("The restore lacks tasks.");
        return ms;
      });
      return [
        ...rows,
        { what: "size of the file", value: statSync(file).size / 2 ** 20, unit: "MB" },
        { what: "restore", value: restoreMs / 1_000, unit: "s" },
      ];
    }),
};

/** The extra memory is the daemon's peak during the backup, above its size under the same load. */
async function backupRows(
  node: BenchNode,
  file: string,
  tasks: number,
  quick: boolean,
): Promise<readonly Row[]> {
  const done = new AbortController();
  let [submitted, peakMb] = [0, 0];
  async function submit(): Promise<void> {
    while (!done.signal.aborted) {
      await Promise.all([submitMany(node, 10, 1), delay(100)]);
      submitted += 10;
      peakMb = Math.max(peakMb, memoryMb(node.pid).rss);
    }
  }
  const load = submit();
  await delay(quick ? 1_000 : 10_000);
  const baseMb = memoryMb(node.pid).rss;
  [submitted, peakMb] = [0, baseMb];
  const ms = await timed(() => run(launcher, ["backup", "-u", node.url, file])).finally(() =>
    done.abort(),
  );
  await load;
  const what = `backup of ${tasks.toLocaleString("en")} tasks`;
  return [
    { what, value: ms / 1_000, unit: "s", budget: { atMost: 60 } },
    {
      what: "extra RSS of the daemon",
      value: peakMb - baseMb,
      unit: "MB",
      budget: { atMost: 100 },
    },
    {
      what: "submissions meanwhile, of 100/s offered",
      value: (submitted / ms) * 1_000,
      unit: "/s",
    },
  ];
}
