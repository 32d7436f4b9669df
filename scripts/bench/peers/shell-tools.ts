import { spawnSync } from "node:child_process";
import { readFileSync, statSync, writeFileSync } from "node:fs";
import { join } from "node:path";

import { inDirectory } from "../bench-node.ts";
import { run, timed } from "../command.ts";
import { median } from "../statistics.ts";
import { startTaskSpooler, type TaskSpooler } from "../task-spooler.ts";
import { expectCount, type Tool, type Workload } from "./tool.ts";

/** The first version number that the program prints, or undefined if it is not installed. */
export function versionOf(program: string, ...args: readonly string[]): string | undefined {
  const { status, stdout } = spawnSync(program, args, { encoding: "utf8" });
  return status === 0 ? /\d+(\.\d+)*/.exec(stdout)?.[0] : undefined;
}

/** It exits with 123 if any command fails. */
export const xargs: Tool = {
  name: "xargs",
  durability: "records nothing",
  version: () => versionOf("xargs", "--version"),
  use: (workload, act) =>
    inDirectory((directory) =>
      act((tasks) =>
        feed(directory, workload, tasks, `xargs -P${workload.slots} -d'\\n' -n1 sh -c`),
      ),
    ),
};

/** It passes each line of its input to `$PARALLEL_SHELL -c`. */
export const gnuParallel: Tool = {
  name: "GNU parallel",
  durability: "a job log, not synced",
  version: () => versionOf("parallel", "--version"),
  use: (workload, act) =>
    inDirectory((directory) =>
      act(async (tasks) => {
        const program = `PARALLEL_SHELL=sh parallel --plain -j${workload.slots} --joblog jobs`;
        const ms = await feed(directory, workload, tasks, program);
        const jobs = readFileSync(join(directory, "jobs"), "utf8").split("\n");
        const exitColumn = 6;
        const succeeded = jobs.filter((line) => line.split("\t")[exitColumn] === "0");
        expectCount("successes in the job log of GNU parallel", succeeded.length, tasks);
        return ms;
      }),
    ),
};

/** Times a program that reads one command from each line of stdin. All output goes to one file. */
async function feed(
  directory: string,
  { command, outputBytes }: Workload,
  tasks: number,
  program: string,
): Promise<number> {
  writeFileSync(join(directory, "commands"), `${command}\n`.repeat(tasks));
  const script = `: >output; ${program} <commands >>output`;
  const ms = await timed(() => run("sh", ["-c", script], { cwd: directory }));
  expectCount("bytes of output", statSync(join(directory, "output")).size, tasks * outputBytes);
  return ms;
}

/** It has no bulk interface: a shell calls `tsp` for each task. */
export const taskSpooler: Tool = {
  name: "task-spooler",
  durability: "queue and outcomes in memory only",
  version: () => versionOf("tsp", "-V"),
  use: (workload, act) => withSpooler(workload, (spooler) => act(spooler.runMany)),
};

/** A round returns the median time of `tsp -f`. */
export const taskSpoolerLatency: Tool = {
  ...taskSpooler,
  use: (workload, act) =>
    withSpooler(workload, (spooler) => act(async (tasks) => median(await spooler.runEach(tasks)))),
};

function withSpooler<T>(workload: Workload, act: (spooler: TaskSpooler) => Promise<T>): Promise<T> {
  return inDirectory(async (directory) => {
    const spooler = await startTaskSpooler(directory, workload);
    if (spooler === undefined) throw new Error("task-spooler is not installed.");
    try {
      return await act(spooler);
    } finally {
      await spooler.stop();
    }
  });
}
