import { execFile } from "node:child_process";
import { readFileSync, rmSync, statSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { promisify } from "node:util";

import { launcher, withNode, type BenchNode } from "./bench-node.ts";
import { timed } from "./command.ts";
import type { Figure } from "./figure.ts";
import { memoryMb } from "./process-facts.ts";

const run = promisify(execFile);
const rounds = 3;
const maskedRounds = 7;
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

/** Real keys begin with letters that ordinary text is full of. */
const prefixes = ["hf_", "sk-", "ghp_", "AKIA", "eyJ", "tok", "e", "t", "0", "/"];

export const maskedOutput: Figure = {
  id: "masked-output",
  title: "A task that writes a lot of output, and has values to mask",
  measure: () =>
    withNode(1, async (node) => {
      const bytes = 1e8;
      const file = join(node.directory, "text");
      const text = readFileSync(new URL("../../docs/rest.md", import.meta.url));
      writeFileSync(file, Buffer.alloc(bytes, text));
      const flags = prefixes.map(
        (prefix, at) => `--env=TOKEN_${at}=${prefix}QXJ7kPw2ZLm9RtB4vNc8HsY6dGf3WqE${at}`,
      );
      const counts = [0, 1, flags.length];
      const bestMs = counts.map(() => Infinity);
      for (let round = 0; round < maskedRounds; round += 1) {
        for (const [at, count] of counts.entries()) {
          const ms = await runTask(node, `cat '${file}'`, bytes, flags.slice(0, count));
          bestMs[at] = Math.min(bestMs[at] ?? ms, ms);
        }
      }
      const [plainMs = 0, oneMs = 0, tenMs = 0] = bestMs;
      const budget = { atMost: 2 };
      return [
        { what: "100 MB of text", value: plainMs, unit: "ms", note: `best of ${maskedRounds}` },
        { what: "with one value, against none", value: oneMs / plainMs, unit: "×", budget },
        { what: "with ten values, against none", value: tenMs / plainMs, unit: "×", budget },
      ];
    }),
};

async function runTask(
  { url }: BenchNode,
  command: string,
  bytes: number,
  flags: readonly string[] = [],
): Promise<number> {
  const env = { ...process.env, BLANKET_URL: url, BLANKET_CONFIG: "/dev/null" };
  const blanket = async (...args: string[]) => (await run(launcher, args, { env })).stdout;
  const id = (await blanket("run", "-q", ...flags, "--", command)).trim();
  await blanket("wait", id);
  const task = (await (await fetch(`${url}/task/${id}`)).json()) as Record<string, string>;
  const { size } = statSync(join(task["resultDir"] ?? "", "blanket.stdout.log"));
  if (size !== bytes) throw new Error(`The log has ${size} bytes instead of ${bytes}.`);
  await blanket("rm", id);
  return Date.parse(task["finishedAt"] ?? "") - Date.parse(task["startedAt"] ?? "");
}
