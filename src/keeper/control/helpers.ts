import { closeSync, openSync, readSync, rmSync } from "node:fs";

import { codeOf } from "../error-code.ts";
import { nonceVariable, sharedNoncePrefix, signal } from "../process/processes.ts";
import type { ChildExit, Command, Spawner } from "../process/spawner.ts";
import { setLongTimeout } from "../timer.ts";

/** Runs short commands that belong to no run. */
export interface Helpers {
  /** Calls `done` once, never before this returns, with the reason if the command failed. */
  run(command: Omit<Command, "directory">, withinMs: number, done: Done): void;
  has(pid: number): boolean;
  /** Returns whether the child was a helper. */
  childEnded(pid: number, exit: ChildExit): boolean;
}

type Done = (failure: string | undefined, exitCode?: number) => void;

/** This much of a helper's output is quoted. */
const quotedBytesMax = 400;

/** `scratchPath` briefly names each helper's output file. */
export function createHelpers(spawner: Spawner, scratchPath: string): Helpers {
  const running = new Map<number, (exit: ChildExit) => void>();

  function watch(pid: number, withinMs: number, done: Done): void {
    // A process in uninterruptible sleep survives KILL, so do not wait for its exit.
    const cancel = setLongTimeout(withinMs, () => {
      running.set(pid, () => undefined);
      signal(-pid, "SIGKILL");
      done(`did not finish within ${Math.round(withinMs / 1_000)} s`);
    });
    running.set(pid, ({ exitCode, signal: name }) => {
      cancel();
      if (exitCode === 0) done(undefined);
      else
        done(
          name === undefined ? `exited with code ${exitCode}` : `was killed by ${name}`,
          exitCode,
        );
    });
  }

  return {
    run({ argv, environment }, withinMs, done) {
      const file = openScratch(scratchPath);
      const finish: Done = (failure, exitCode) => {
        const output = file === undefined ? "" : takeOutput(file);
        setImmediate(
          done,
          failure && (output === "" ? failure : `${failure}: ${output}`),
          exitCode,
        );
      };
      if (file === undefined) return finish("could not start: too many open files");
      const marked = { ...environment, [nonceVariable]: sharedNoncePrefix };
      spawner.start({ argv, environment: marked, directory: "/" }, [file, file], (result) => {
        if (result.kind === "spawned") watch(result.pid, withinMs, finish);
        else finish(`could not start (${result.code})`);
      });
    },
    has: (pid) => running.has(pid),
    childEnded(pid, exit) {
      running.get(pid)?.(exit);
      return running.delete(pid);
    },
  };
}

/** On a full disk the helper must still run, so its output is dropped. */
function openScratch(path: string): number | undefined {
  let file: number | undefined;
  codeOf(() => (file = openSync(path, "w+", 0o600)));
  codeOf(() => rmSync(path));
  if (file === undefined) codeOf(() => (file = openSync("/dev/null", "r+")));
  return file;
}

function takeOutput(file: number): string {
  const bytes = Buffer.alloc(quotedBytesMax);
  let size = 0;
  codeOf(() => (size = readSync(file, bytes, 0, bytes.length, 0)));
  codeOf(() => closeSync(file));
  return bytes
    .toString("utf8", 0, size)
    .replaceAll(/[\s\p{Cc}]+/gu, " ")
    .trim();
}
