import { constants as fileConstants, openSync } from "node:fs";
import { constants } from "node:os";

import type { TerminalSize } from "../../core/stream/frames.ts";
import type { Koffi } from "../process/posix-spawner.ts";

/** The system calls for pipes that Node lacks. Those that return a descriptor throw on failure. */
export interface PipeCalls {
  /** A real pipe: Node only makes socket pairs, on which `/dev/stdout` cannot be opened. */
  pipe(): readonly [readEnd: number, writeEnd: number];
  /** A new, blocking write end. */
  openWriteEnd(pipe: number): number;
  /** Whether the pipe is empty and has no writers. */
  isEnded(pipe: number): boolean;
  /** Whether the pipe has no writers. */
  isHungUp(pipe: number): boolean;
  /** A file in memory, which needs no disk space and disappears with its last descriptor. */
  memoryFile(name: string): number;
  seekToEnd(file: number): void;
  unreadBytes(pipe: number): number;
  /**
   * Moves what the pipe holds to the file, and returns the byte count or an errno name. Bytes that
   * were not written stay in the pipe, so neither a full disk nor a SIGKILL can lose any.
   */
  splice(pipe: number, file: number): number | string;
  /** The same on another thread. A failure counts as 0 bytes. */
  spliceInBackground(pipe: number, file: number, done: (bytes: number) => void): void;
  /** Calls `readable` in every turn of the event loop in which the pipe has data. */
  watch(pipe: number, readable: () => void): PipeWatch;
  /** The same for room to write. A descriptor can have only one watch. */
  watchWrites(pipe: number, writable: () => void): PipeWatch;
  /** A new pseudo-terminal: two non-blocking descriptors of its master, and its slave's path. */
  openTerminal(): { readonly reader: number; readonly writer: number; readonly path: string };
  resize(master: number, size: TerminalSize): void;
}

export interface PipeWatch {
  pause(): void;
  resume(): void;
  close(): void;
}

/** From fcntl.h, sys/mman.h, sys/ioctl.h, poll.h and unistd.h. */
const closeOnExec = 0o2_000_000;
const pipeFlags = closeOnExec | fileConstants.O_NONBLOCK;
const memoryFileCloseOnExec = 1;
const spliceWithoutWaiting = 2;
const unreadBytesRequest = 0x54_1b; // FIONREAD
const fromEnd = 2;
const hungUp = 0x10; // POLLHUP

/** Linux's default limit on the size of a pipe. */
const spliceBytesMax = 1024 * 1024;

/** @throws whatever koffi throws if the C library lacks a function */
export function createPipeCalls(koffi: Koffi): PipeCalls {
  const library = koffi.load(null);
  const pipe2 = library.func("int pipe2(void *ends, int flags)");
  const memfd = library.func("int memfd_create(const char *name, uint flags)");
  const lseek = library.func("long lseek(int fd, long offset, int whence)");
  const ioctl = library.func("int ioctl(int fd, ulong request, void *result)");
  const splice = library.func(
    "long splice(int from, void *fromOffset, int to, void *toOffset, size_t bytes, uint flags)",
  );
  const openAt = library.func("int openat(int directory, const char *name, int flags)");
  const read = library.func("long read(int fd, void *bytes, size_t count)");
  const poll = library.func("int poll(void *files, ulong count, int timeoutMs)");
  const numbers = Buffer.alloc(8);
  const discarded = Buffer.allocUnsafeSlow(4_096);
  const ownFiles = openSync("/proc/self/fd", fileConstants.O_RDONLY | fileConstants.O_DIRECTORY);

  function errorName(): string {
    const errno = koffi.errno();
    return Object.entries(constants.errno).find(([, number]) => number === errno)?.[0] ?? "EIO";
  }

  function checked(result: number): number {
    if (result >= 0) return result;
    const code = errorName();
    throw Object.assign(new Error(code), { code });
  }

  return {
    pipe() {
      checked(pipe2(numbers, pipeFlags));
      return [numbers.readInt32LE(0), numbers.readInt32LE(4)];
    },
    openWriteEnd: (pipe) =>
      checked(openAt(ownFiles, String(pipe), fileConstants.O_WRONLY | closeOnExec)),
    isEnded: (pipe) => read(pipe, discarded, discarded.length) === 0,
    isHungUp(pipe) {
      // A struct pollfd that asks for no events.
      numbers.fill(0).writeInt32LE(pipe);
      return poll(numbers, 1, 0) === 1 && (numbers.readInt16LE(6) & hungUp) !== 0;
    },
    memoryFile: (name) => checked(memfd(name, memoryFileCloseOnExec)),
    seekToEnd: (file) => void lseek(file, 0, fromEnd),
    unreadBytes: (pipe) =>
      ioctl(pipe, unreadBytesRequest, numbers) === 0 ? numbers.readInt32LE(0) : 0,
    splice(pipe, file) {
      const bytes: number = splice(pipe, null, file, null, spliceBytesMax, spliceWithoutWaiting);
      return bytes < 0 ? errorName() : bytes;
    },
    spliceInBackground(pipe, file, done) {
      const finished = (_error: unknown, bytes = 0): void => done(Math.max(0, bytes));
      splice.async(pipe, null, file, null, spliceBytesMax, spliceWithoutWaiting, finished);
    },
    watch: (pipe, readable) => watchOf(koffi, pipe, { readable: true }, readable),
    watchWrites: (pipe, writable) => watchOf(koffi, pipe, { writable: true }, writable),
    ...terminalCalls(koffi, checked),
  };
}

function watchOf(
  koffi: Koffi,
  file: number,
  events: { readonly readable?: true; readonly writable?: true },
  ready: () => void,
): PipeWatch {
  const handle = koffi.node.poll(file, events, ready);
  return {
    pause: () => handle.stop(),
    resume: () => handle.start(events, ready),
    close: () => handle.close(),
  };
}

/** From ioctl_tty(2), termios.h and fcntl.h. */
const terminalRequests = {
  getSettings: 0x54_01, // TCGETS
  setSettings: 0x54_02, // TCSETS
  setSize: 0x54_14, // TIOCSWINSZ
  getNumber: 0x80_04_54_30, // TIOCGPTN
  lock: 0x40_04_54_31, // TIOCSPTLCK
};
const utf8Input = 0x40_00; // IUTF8
const duplicateCloseOnExec = 1_030; // F_DUPFD_CLOEXEC

function terminalCalls(
  koffi: Koffi,
  checked: (result: number) => number,
): Pick<PipeCalls, "openTerminal" | "resize"> {
  const library = koffi.load(null);
  const ioctl = library.func("int ioctl(int fd, ulong request, void *argument)");
  const fcntl = library.func("int fcntl(int fd, int command, int argument)");
  const { O_RDWR, O_NOCTTY, O_NONBLOCK } = fileConstants;
  return {
    openTerminal() {
      const reader = openSync("/dev/ptmx", O_RDWR | O_NOCTTY | O_NONBLOCK);
      const argument = Buffer.alloc(64);
      ioctl(reader, terminalRequests.lock, argument);
      // Backspace then erases a whole character.
      ioctl(reader, terminalRequests.getSettings, argument);
      argument.writeUInt32LE(argument.readUInt32LE() | utf8Input);
      ioctl(reader, terminalRequests.setSettings, argument);
      checked(ioctl(reader, terminalRequests.getNumber, argument));
      const writer = checked(fcntl(reader, duplicateCloseOnExec, 0));
      return { reader, writer, path: `/dev/pts/${argument.readUInt32LE()}` };
    },
    resize: (master, { rows, columns }) =>
      void ioctl(master, terminalRequests.setSize, Uint16Array.of(rows, columns, 0, 0)),
  };
}
