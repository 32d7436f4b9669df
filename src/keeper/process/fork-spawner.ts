import { spawn } from "node:child_process";

import { errorCode } from "../error-code.ts";
import type { ChildExit, Command, Spawner, SpawnResult } from "./spawner.ts";

/**
 * Starts commands with `child_process` if koffi does not load. It is slower and cannot adopt
 * orphans, so those are found only by their environment.
 */
export function createForkSpawner(): Spawner {
  let listener: Listener | undefined;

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
    child.on("exit", (exitCode, signal) => {
      listener?.ended(pid, signal === null ? { exitCode: exitCode ?? 0 } : { signal });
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

interface Listener {
  ended(pid: number, exit: ChildExit): void;
  turn(): void;
}

type Done = (result: SpawnResult) => void;
