import { readdirSync, statSync } from "node:fs";
import { join } from "node:path";

import { isInstalled, run } from "./command.ts";

/** A task-spooler of our own, beside any other on this machine. A task that fails is an error. */
export interface TaskSpooler {
  /** Queues `count` tasks from a shell and waits for all of them: milliseconds. */
  runMany(count: number): Promise<number>;
  /** Queues one and waits for it, `count` times: milliseconds of each. */
  runEach(count: number): Promise<readonly number[]>;
  stop(): Promise<void>;
}

/** Starts it in `directory`; undefined if Debian's package task-spooler is not installed. */
export async function startTaskSpooler(
  directory: string,
  { command, slots, outputBytes } = { command: "true", slots: 2, outputBytes: 0 },
): Promise<TaskSpooler | undefined> {
  if (!isInstalled("tsp")) return undefined;
  const socket = join(directory, "tsp.socket");
  const own = { LC_ALL: "C", TMPDIR: directory, TS_SOCKET: socket, TS_MAXFINISHED: "1000000" };
  const env = { ...process.env, ...own };
  const bash = (script: string) =>
    run("bash", ["-ec", script, "bash", command], { env, cwd: directory });
  async function checkAndClear(count: number): Promise<void> {
    const succeeded = (await bash("tsp -l")).match(/^\d+ +finished +\S+ts-out\S+ +0 /gm)?.length;
    const bytes = readdirSync(directory)
      .filter((name) => name.startsWith("ts-out."))
      .reduce((sum, name) => sum + statSync(join(directory, name)).size, 0);
    if (succeeded !== count || bytes !== count * outputBytes) {
      throw new Error(
        `task-spooler: ${succeeded ?? 0} of ${count} succeeded, with ${bytes} bytes.`,
      );
    }
    await bash("tsp -C; rm -f ts-out.*");
  }
  await bash(`tsp -S ${slots}`);
  return {
    async runMany(count) {
      const queue = `for ((i = 0; i < ${count}; i++)); do tsp sh -c "$1" >/dev/null; done`;
      // `tsp -w` waits only for the last task. One that needs every slot waits for all.
      const script = timedScript(`${queue}; tsp -nf -N ${slots} true`);
      const [ms = Number.NaN] = milliseconds(await bash(script));
      await checkAndClear(count);
      return ms;
    },
    async runEach(count) {
      const once = timedScript('tsp -f sh -c "$1" >/dev/null');
      const text = await bash(`for ((i = 0; i < ${count}; i++)); do ${once}; done`);
      await checkAndClear(count);
      return milliseconds(text);
    },
    async stop() {
      await bash("tsp -K");
    },
  };
}

/** Times are taken in the shell that starts it: a shell forks faster than this process. */
function timedScript(body: string): string {
  return `a=$EPOCHREALTIME; ${body}; b=$EPOCHREALTIME; echo $(( \${b/./} - \${a/./} ))`;
}

/** What such scripts print, one number of microseconds a line. */
function milliseconds(text: string): readonly number[] {
  return text
    .trim()
    .split("\n")
    .map((line) => Number(line) / 1000);
}
