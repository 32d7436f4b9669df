import { closeSync, constants, fstatSync, ftruncateSync, openSync, writeSync } from "node:fs";

import { limits } from "../../core/limits.ts";
import { formatLogOrder, type LogSizes, parseLogOrder, thinned } from "../../core/log/order.ts";
import type { LogStream } from "../../core/task/results.ts";
import { codeOf } from "../error-code.ts";

/** Records the order of two logs for the process that writes both. */
export interface OrderFile {
  /** Call it before each write, so that no reader sees bytes before their entry. */
  willWrite(stream: LogStream): void;
  /** Returns whether it made a file. Most runs need none. */
  close(): boolean;
}

/** A task can put a link or a pipe at the path. */
const { O_WRONLY, O_APPEND, O_CREAT, O_NOFOLLOW, O_NONBLOCK } = constants;
const flags = O_WRONLY | O_APPEND | O_CREAT | O_NOFOLLOW | O_NONBLOCK;

/** It never fails, because the logs are readable without their order. */
export function createOrderFile(path: string, sizes: () => LogSizes): OrderFile {
  let file: number | undefined;
  let text = "";
  let last: LogStream = "stdout";

  function addEntry(): void {
    file ??= openSync(path, flags, 0o644);
    const line = formatLogOrder([sizes()]);
    text += line;
    if (fstatSync(file).size + line.length <= limits.logOrderBytesMax) {
      writeSync(file, line);
      return;
    }
    text = formatLogOrder(thinned(parseLogOrder(text)));
    ftruncateSync(file);
    writeSync(file, text);
  }

  return {
    willWrite(stream) {
      if (stream === "stdout" && last === "stderr") codeOf(addEntry);
      last = stream;
    },
    close() {
      const opened = file;
      file = undefined;
      if (opened !== undefined) codeOf(() => closeSync(opened));
      return opened !== undefined;
    },
  };
}
