import type { Argv, CommandResult } from "../../src/adapters/driver-batch/dialect.ts";
import type { Plan, StateFiles } from "../../src/adapters/driver-batch/state-files.ts";
import type { ScriptOutcome, Seen } from "../../src/adapters/driver-batch/state.ts";

interface Directory {
  seen: Seen;
  plan?: Plan;
  lease?: number;
}

export interface FakeJob {
  readonly id: string;
  readonly name: string;
  /** The name of its state directory. */
  readonly directory: string;
  state: string;
}

/** A Slurm controller and a shared directory in memory. The test plays the compute host. */
export interface BatchWorld {
  readonly directories: Map<string, Directory>;
  jobs: FakeJob[];
  /** The programs that were called, in order. */
  readonly calls: string[];
  /** `silent`: commands take effect but time out. `down`: they fail. */
  controller: "up" | "silent" | "down";
  /** How often a task's command has started. */
  starts: number;
  readonly files: StateFiles;
  run(argv: Argv): Promise<CommandResult>;
  /** Does what the job's script does up to the command. */
  start(job: FakeJob): void;
  finish(job: FakeJob, outcome?: Partial<ScriptOutcome>): void;
}

export function createBatchWorld(): BatchWorld {
  const directories = new Map<string, Directory>();
  const world: BatchWorld = {
    directories,
    jobs: [],
    calls: [],
    controller: "up",
    starts: 0,
    files: memoryFiles(directories),
    async run(argv) {
      world.calls.push(argv[0]);
      const stdout = world.controller === "down" ? "" : answer(world, argv);
      if (world.controller === "up") return { exitCode: 0, stdout, stderr: "" };
      return { exitCode: 1, stdout: "", stderr: "Socket timed out on send/recv operation" };
    },
    start(job) {
      const directory = directories.get(job.directory);
      job.state = directory?.seen.lock === "free" ? "RUNNING" : "COMPLETED";
      if (directory?.seen.lock !== "free") return;
      directory.seen = { lock: "job", started: { jobId: job.id, at: 0 }, beat: 1_000 };
      world.starts += 1;
    },
    finish(job, outcome) {
      const directory = directories.get(job.directory);
      job.state = "COMPLETED";
      if (directory === undefined) return;
      const plain = { cause: "exited", status: 7, detail: "", at: 0 } as const;
      directory.seen = { ...directory.seen, outcome: { ...plain, ...outcome } };
    },
  };
  return world;
}

function answer({ jobs }: BatchWorld, [program, ...args]: Argv): string {
  if (program === "squeue")
    return jobs.map((job) => `${job.id}|${job.state}|30:00|${job.name}|None`).join("\n");
  if (program === "scancel") {
    for (const job of jobs) if (args.includes(job.id)) job.state = "CANCELLED";
    return "";
  }
  const name = args.find((arg) => arg.startsWith("--job-name="))?.split("=")[1] ?? "";
  const id = String(jobs.length + 1);
  jobs.push({ id, name, directory: args.at(-1)?.split("/").at(-2) ?? "", state: "PENDING" });
  return id;
}

function memoryFiles(directories: Map<string, Directory>): StateFiles {
  const update = async (name: string, change: Partial<Directory>): Promise<void> =>
    void Object.assign(directories.get(name) ?? {}, change);
  return {
    pathOf: (name) => `/shared/${name}`,
    async create(name, { plan }) {
      if (directories.has(name)) return false;
      directories.set(name, { seen: { lock: "free" }, plan });
      return true;
    },
    readPlan: async (name) => directories.get(name)?.plan,
    writePlan: (name, plan) => update(name, { plan }),
    look: async (name) => directories.get(name)?.seen ?? { lock: "missing" },
    async lock(name) {
      if (directories.get(name)?.seen.lock !== "free") return false;
      await update(name, { seen: { lock: "driver" } });
      return true;
    },
    writeStop: async () => {},
    writeLease: (name, lease) => update(name, { lease }),
    output: async () => "",
    canExecuteScript: async () => true,
    isPrivate: async () => true,
    logCopies: () => [],
    collectLogs: async () => {},
    remove: async (name) => void directories.delete(name),
    names: async () => [...directories.keys()],
  };
}
