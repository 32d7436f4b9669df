import * as fs from "node:fs/promises";
import { dirname, join } from "node:path";

import { syncPath } from "../../archive/sync-path.ts";
import { undefinedIf } from "../../core/errors.ts";
import { livePath, logName, logStreams } from "../../core/log/live.ts";
import type { JobRequest } from "./dialect.ts";
import { type CopyLog, createLogCopy } from "./masked-logs.ts";
import { parseOutcome, type Seen, type StopOrder } from "./state.ts";

/**
 * The state directories of one batch system's attempts, on the shared file system.
 *
 * | file | written by | contents |
 * |---|---|---|
 * | `script`, `command` | driver | The job, and the task's variables and command |
 * | `plan` | driver | What an earlier daemon leaves to the next one |
 * | `lease`, `stop` | driver | A deadline on the compute host's clock; a cause and a grace period |
 * | `lock` | either | A directory if the job has it, a symbolic link if the driver has |
 * | `started`, `beat`, `outcome` | job | Its id; its host's clock; how the command ended |
 * | `signalled` | job | Empty; the batch system has told the job to end |
 * | `stdout`, `stderr` | job | The output of a command that has secrets, unmasked |
 * | `output` | batch system | Its own messages, and the script's |
 */
export interface StateFiles {
  pathOf(name: string): string;
  /** Returns false if the directory exists already. */
  create(name: string, contents: Contents): Promise<boolean>;
  readPlan(name: string): Promise<Plan | undefined>;
  writePlan(name: string, plan: Plan): Promise<void>;
  look(name: string): Promise<Seen>;
  /** Returns false if the lock is taken. */
  lock(name: string): Promise<boolean>;
  writeStop(name: string, order: StopOrder): Promise<void>;
  /** 0 makes a job wait for its first deadline. */
  writeLease(name: string, deadline: number): Promise<void>;
  /** The messages of the script and the batch system. Empty until that has delivered them. */
  output(name: string): Promise<string>;
  /** False under `noexec`, and for a script that was stored without the execute bit. */
  canExecuteScript(name: string): Promise<boolean>;
  /** Whether a directory can be closed to other users. Some file systems ignore modes. */
  isPrivate(): Promise<boolean>;
  /** For an attempt with secrets. */
  logCopies(name: string, plan: Plan): readonly CopyLog[];
  /** Moves the logs into the task's directory, with all that the compute host has written. */
  collectLogs(directory: string): Promise<void>;
  remove(name: string): Promise<void>;
  names(): Promise<readonly string[]>;
}

export interface Plan {
  readonly job: JobRequest;
  /** The task's directory. */
  readonly directory: string;
  readonly isLeased: boolean;
  readonly jobIds: readonly string[];
  /** The values to mask. They are kept here because the secrets may change while the job runs. */
  readonly secrets?: readonly string[];
}

interface Contents {
  readonly script: string;
  readonly command: string;
  readonly plan: Plan;
}

export function createStateFiles(root: string): StateFiles {
  const at = (name: string, file = ""): string => join(root, name, file);
  return {
    pathOf: (name) => at(name),
    create: (name, contents) => create(at(name), contents),
    async readPlan(name) {
      const text = await ifExists(fs.readFile(at(name, "plan"), "utf8"));
      return text ? (JSON.parse(text) as Plan) : undefined;
    },
    writePlan: (name, plan) => replace(at(name, "plan"), JSON.stringify(plan)),
    look: (name) => look(at(name)),
    lock: (name) => isNew(fs.symlink("taken-by-the-driver", at(name, "lock"))),
    writeStop: (name, { cause, graceMs }) =>
      replace(at(name, "stop"), `${cause} ${Math.ceil(graceMs)}\n`),
    writeLease: (name, deadline) => replace(at(name, "lease"), `${Math.floor(deadline)}\n`),
    output: (name) => fs.readFile(at(name, "output"), "utf8").catch(() => ""),
    canExecuteScript: (name) =>
      fs.access(at(name, "script"), fs.constants.X_OK).then(
        () => true,
        () => false,
      ),
    async isPrivate() {
      const probe = await fs.mkdtemp(at(".probe-"));
      const { mode } = await fs.stat(probe);
      await fs.rmdir(probe);
      return (mode & 0o077) === 0;
    },
    logCopies: (name, { directory, secrets = [] }) =>
      logStreams.map((stream) =>
        createLogCopy(at(name, stream), livePath(directory, logName(stream)), secrets),
      ),
    collectLogs,
    async remove(name) {
      // A late job that takes the lock during the removal must find no command.
      await fs.rm(at(name, "command"), { force: true });
      await fs.rm(at(name), { recursive: true, force: true });
    },
    names: async () => (await ifExists(fs.readdir(root))) ?? [],
  };
}

async function create(path: string, { script, command, plan }: Contents): Promise<boolean> {
  if (!(await isNew(fs.mkdir(path, { mode: 0o700 })))) return false;
  await fs.mkdir(plan.directory, { recursive: true });
  // `lease` and `stop` exist from the start, because NFS clients cache the absence of a file.
  const files = { script, command, lease: plan.isLeased ? "0\n" : "none\n", stop: "" };
  for (const [name, text] of Object.entries(files)) {
    const mode = name === "script" ? 0o700 : 0o600;
    await fs.writeFile(join(path, name), text, { mode, flush: true });
  }
  await replace(join(path, "plan"), JSON.stringify(plan));
  // Recovery concludes from a missing directory that no job was submitted.
  await syncPath(dirname(path));
  return true;
}

/** An NFS client revalidates what it opens, but may answer `stat` from its cache for a minute. */
async function look(path: string): Promise<Seen> {
  const entries = await ifExists(fs.readdir(path, { withFileTypes: true }));
  if (entries === undefined) return { lock: "missing" };
  const lock = entries.find(({ name }) => name === "lock");
  if (lock === undefined) return { lock: "free" };
  if (lock.isSymbolicLink()) return { lock: "driver" };
  const read = async (file: string) =>
    entries.some(({ name }) => name === file) ? ifExists(readDated(join(path, file))) : undefined;
  // A listing is not a snapshot, and the start must not be missed if the outcome is there.
  const outcome = await read("outcome");
  const started = await (outcome ? ifExists(readDated(join(path, "started"))) : read("started"));
  const beat = (await read("beat"))?.text ?? "";
  return {
    lock: "job",
    started: started && { jobId: started.text.trim(), at: started.at },
    outcome: outcome && parseOutcome(outcome.text, outcome.at),
    isSignalled: entries.some(({ name }) => name === "signalled"),
    beat: /^\d+\n$/.test(beat) ? Number(beat) : undefined,
  };
}

async function readDated(path: string): Promise<{ readonly text: string; readonly at: number }> {
  const file = await fs.open(path);
  try {
    return { text: await file.readFile("utf8"), at: Math.round((await file.stat()).mtimeMs) };
  } finally {
    await file.close();
  }
}

async function collectLogs(directory: string): Promise<void> {
  for (const path of [dirname(directory), directory]) await ifExists(revalidate(path));
  for (const name of logStreams.map(logName)) {
    const [from, to] = [livePath(directory, name), join(directory, name)];
    if ((await ifExists(revalidate(from))) === undefined) continue;
    // The task may have removed its directory, or made a file with the log's name.
    await fs.mkdir(directory, { recursive: true });
    await ifExists(fs.rename(to, `${to}.1`));
    await fs.rename(from, to);
  }
}

async function revalidate(path: string): Promise<true> {
  await (await fs.open(path, fs.constants.O_RDONLY | fs.constants.O_NONBLOCK)).close();
  return true;
}

async function replace(path: string, text: string): Promise<void> {
  await fs.writeFile(`${path}.new`, text, { mode: 0o600, flush: true });
  await fs.rename(`${path}.new`, path);
}

async function ifExists<T>(work: Promise<T>): Promise<T | undefined> {
  return work.catch(undefinedIf("ENOENT"));
}

async function isNew(creation: Promise<unknown>): Promise<boolean> {
  try {
    await creation;
    return true;
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === "EEXIST") return false;
    throw error;
  }
}
