import { spawn } from "node:child_process";
import { existsSync } from "node:fs";

import { msPerTick } from "../../contract/proc/stat.ts";
import { errorCode } from "../error-code.ts";
import { readProcess } from "./processes.ts";
import type { ChildEnded, ChildUsage, Command, Spawner, SpawnResult } from "./spawner.ts";

/**
 * Starts commands with `child_process` if koffi does not load. It is slower and cannot adopt
 * orphans, so those are found only by their environment.
 */
export function createForkSpawner(): Spawner {
  let listener: Listener | undefined;
  const children = new Set<number>();
  let reapedBeforeMs = reapedCpuMs();

  /** Node drops a child's rusage, but the kernel adds its CPU time to the keeper's total. */
  function usageOf(pid: number): ChildUsage {
    children.delete(pid);
    const beforeMs = reapedBeforeMs;
    reapedBeforeMs = reapedCpuMs();
    // The time of children that were reaped together cannot be divided among them.
    const isAlone = [...children].every((other) => existsSync(`/proc/${other}`));
    return { cpuMs: isAlone ? reapedBeforeMs - beforeMs : 0, memoryBytesPeak: 0 };
  }

  function launch(command: Command, files: readonly number[], done: Done): void {
    const [program = "", ...rest] = command.argv;
    const child = spawn(program, rest, {
      cwd: command.directory,
      env: command.environment,
      detached: true,
      stdio: ["ignore", ...files],
    });
    const { pid } = child;
    child.on("error", (error) => {
      if (pid === undefined) done({ kind: "failed", code: errorCode(error) });
    });
    if (pid === undefined) return;
    children.add(pid);
    child.on("exit", (exitCode, signal) => {
      const exit = signal === null ? { exitCode: exitCode ?? 0 } : { signal };
      listener?.ended(pid, exit, usageOf(pid));
      listener?.turn();
    });
    done({ kind: "spawned", pid, session: pid });
  }

  return {
    kind: "fork",
    adoptsOrphans: false,
    start(command, output, done) {
      try {
        launch(command, output, done);
      } catch (error) {
        done({ kind: "failed", code: errorCode(error) });
      }
    },
    listen(ended, turn) {
      listener = { ended, turn };
    },
  };
}

function reapedCpuMs(): number {
  return (readProcess(process.pid)?.reapedTicks ?? 0) * msPerTick;
}

interface Listener {
  readonly ended: ChildEnded;
  turn(): void;
}

type Done = (result: SpawnResult) => void;
