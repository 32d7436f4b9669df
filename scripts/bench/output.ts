import { execFile } from "node:child_process";
import { rmSync, statSync } from "node:fs";
import { join } from "node:path";
import { promisify } from "node:util";

import { launcher, withNode, type BenchNode } from "./bench-node.ts";
import { timed } from "./command.ts";
import type { Figure } from "./figure.ts";
import { memoryMb } from "./process-facts.ts";

const run = promisify(execFile);
const rounds = 3;
const sampleMs = 50;

/** The task's time is from its start to its end, which includes writing all of its output. */
export const output: Figure = {
  id: "output",
  title: "A task that writes a lot of output",
  measure: ({ quick }) =>
    withNode(1, async (node) => {
      const bytes = quick ? 1e8 : 1e9;
      const command = `head -c ${bytes} /dev/zero`;
      const file = join(node.directory, "piped");
      const keeperPid = await node.keeperPid();
      let [pipedMs, taskMs, peakMb] = [Infinity, Infinity, 0];
      const sampling = setInterval(() => {
        peakMb = Math.max(peakMb, memoryMb(keeperPid).private);
      }, sampleMs);
      try {
        for (let round = 0; round < rounds; round += 1) {
          const script = `${command} | cat > "$0"`;
          pipedMs = Math.min(pipedMs, await timed(() => run("sh", ["-c", script, file])));
          rmSync(file);
          taskMs = Math.min(taskMs, await runTask(node, command, bytes));
        }
      } finally {
        clearInterval(sampling);
      }
      return [
        {
          what: `${bytes / 1e9} GB as a task`,
          value: taskMs,
          unit: "ms",
          note: `best of ${rounds}`,
        },
        { what: "the same through `cat` to a file", value: pipedMs, unit: "ms" },
        { what: "task against `cat`", value: taskMs / pipedMs, unit: "×", budget: { atMost: 2 } },
        { what: "keeper private memory, peak", value: peakMb, unit: "MB", budget: { atMost: 30 } },
      ];
    }),
};

async function runTask({ url }: BenchNode, command: string, bytes: number): Promise<number> {
  const env = { ...process.env, BLANKET_URL: url, BLANKET_CONFIG: "/dev/null" };
  const blanket = async (...args: string[]) => (await run(launcher, args, { env })).stdout;
  const id = (await blanket("run", "-q", "--", command)).trim();
  await blanket("wait", id);
  const task = (await (await fetch(`${url}/task/${id}`)).json()) as Record<string, string>;
  const { size } = statSync(join(task["resultDir"] ?? "", "blanket.stdout.log"));
  if (size !== bytes) throw new Error(`The log has ${size} bytes instead of ${bytes}.`);
  await blanket("rm", id);
  return Date.parse(task["finishedAt"] ?? "") - Date.parse(task["startedAt"] ?? "");
}
