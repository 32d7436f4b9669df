// Lines that the keeper adds to a run's stderr.

import { closeSync, constants, openSync, writeSync } from "node:fs";

import { codeOf } from "../error-code.ts";
import { logPaths, openLog } from "./log-files.ts";

const fullPipeRetryMs = 10;

/** Writes into the run's own pipe, so the line keeps its place among the command's output. */
export function writeLine(pipe: number, line: string, isReleased: () => boolean): void {
  if (isReleased()) return;
  // The command's end blocks, and the keeper must never wait for a pipe that only it reads.
  const open = () => openSync(`/proc/self/fd/${pipe}`, constants.O_WRONLY | constants.O_NONBLOCK);
  if (put(open, line) === "EAGAIN") setTimeout(writeLine, fullPipeRetryMs, pipe, line, isReleased);
}

/** For a log that the command or a standby appends to. */
export function appendLine(directory: string, line: string): void {
  const [, stderr = ""] = logPaths(directory, true);
  put(() => openLog(stderr, true), line);
}

/** Returns the errno name of a failure. */
function put(open: () => number, line: string): string | undefined {
  return codeOf(() => {
    const file = open();
    try {
      writeSync(file, `${line}\n`);
    } finally {
      closeSync(file);
    }
  });
}
