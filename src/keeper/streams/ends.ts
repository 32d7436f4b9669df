import { closeSync, constants, fchownSync, openSync, writeSync } from "node:fs";

import type { RunUser } from "../../contract/keeper/as-user.ts";
import type { TerminalSize } from "../../core/stream/frames.ts";
import { codeOf } from "../error-code.ts";
import type { PipeCalls } from "../output/pipe-calls.ts";

/** The two sides of a terminal, or of three pipes. */
export interface Ends {
  readonly child: { readonly input: number | string; readonly output: readonly number[] };
  /** The command's stdout, and its stderr if that is separate. */
  readonly sources: readonly number[];
  /** Where the command's input goes. Its user closes it. */
  readonly input: number;
  close(): void;
}

const { O_RDONLY, O_RDWR, O_NOCTTY } = constants;

/** The child's ends stay open here too, so a source is readable only if it has data. */
export function openEnds(
  calls: PipeCalls,
  terminal: TerminalSize | undefined,
  user: RunUser | undefined,
): Ends {
  const { child, sources, input } = terminal ? openTerminal(calls, terminal) : openPipes(calls);
  const childs = new Set([child.input, ...child.output].filter((end) => typeof end === "number"));
  // Opening /dev/stdin needs permission on what is behind it.
  if (user) for (const end of childs) codeOf(() => fchownSync(end, user.userId, user.groupId));
  const close = (): void => [...childs, ...sources].forEach((file) => closeSync(file));
  return { child, sources, input, close };
}

function openTerminal(calls: PipeCalls, size: TerminalSize): Omit<Ends, "close"> {
  const { reader, writer, path } = calls.openTerminal();
  const slave = openSync(path, O_RDWR | O_NOCTTY);
  calls.resize(reader, size);
  return { child: { input: path, output: [slave, slave] }, sources: [reader], input: writer };
}

/** A new pipe does not block, which commands do not expect, so their ends are opened again. */
function openPipes(calls: PipeCalls): Omit<Ends, "close"> {
  const [stdin, stdout, stderr] = [calls.pipe(), calls.pipe(), calls.pipe()];
  const sources = [stdout[0], stderr[0]];
  const input = openSync(`/proc/self/fd/${stdin[0]}`, O_RDONLY);
  const output = sources.map((source) => calls.openWriteEnd(source));
  for (const unused of [stdin[0], stdout[1], stderr[1]]) closeSync(unused);
  return { child: { input, output }, sources, input: stdin[1] };
}

export interface Writer {
  /** The caller may not reuse `bytes`. */
  write(bytes: Uint8Array): void;
  isBusy(): boolean;
  close(): void;
}

/** Writes to a non-blocking descriptor, and calls `changed` when it may no longer be busy. */
export function createWriter(calls: PipeCalls, file: number, changed: () => void): Writer {
  const queue: Uint8Array[] = [];
  let isClosed = false;
  const watch = calls.watchWrites(file, () => {
    flush();
    if (queue.length === 0) watch.pause();
    changed();
  });
  watch.pause();

  function flush(): void {
    for (let bytes; (bytes = queue.shift());) {
      let rest = bytes;
      const code = codeOf(() => (rest = rest.subarray(writeSync(file, rest))));
      if (rest.length > 0 && (code ?? "EAGAIN") === "EAGAIN") return void queue.unshift(rest);
    }
  }

  return {
    write(bytes) {
      if (isClosed || queue.push(bytes) > 1) return;
      flush();
      if (queue.length > 0) watch.resume();
    },
    isBusy: () => queue.length > 0,
    close() {
      if (isClosed) return;
      isClosed = true;
      queue.length = 0;
      watch.close();
      closeSync(file);
    },
  };
}
