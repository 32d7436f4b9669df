import {
  closeSync,
  constants,
  existsSync,
  fstatSync,
  mkdirSync,
  openSync,
  writeFileSync,
} from "node:fs";
import { dirname } from "node:path";

import { logName } from "../../core/log/live.ts";
import { createMasker, formsToMask } from "../../core/log/masker.ts";
import type { LogStream } from "../../core/task/results.ts";

/**
 * An attempt's two logs. A plug-in sends its output again after a restart of either side, so each
 * chunk has an offset, and the part that a log already has is dropped.
 */
export interface Logs {
  /** For each stream, the offset of the first byte that is still needed. */
  offsets(): Readonly<Record<LogStream, number>>;
  write(stream: LogStream, offset: number, data: Uint8Array): void;
  /**
   * Returns why output is missing, if any is. Unless the streams are complete, a tail that could
   * begin a secret is not written.
   */
  close(isComplete: boolean): string | undefined;
}

/** Undefined if the attempt has secrets whose values are no longer known. */
export type SecretValues = readonly string[] | undefined;

interface Log {
  next(): number;
  write(offset: number, data: Uint8Array): void;
  close(isComplete: boolean): void;
}

export function openLogs(directory: string, secrets: SecretValues): Logs {
  let problem: string | undefined;
  const report = (text: string): void => void (problem ??= text);
  const open = (stream: LogStream): Log =>
    openLog(openFile(`${directory}/${logName(stream)}`, report), secrets, report);
  const logs = { stdout: open("stdout"), stderr: open("stderr") };
  return {
    offsets: () => ({ stdout: logs.stdout.next(), stderr: logs.stderr.next() }),
    write: (stream, offset, data) => logs[stream].write(offset, data),
    close(isComplete) {
      logs.stdout.close(isComplete);
      logs.stderr.close(isComplete);
      return problem;
    },
  };
}

/**
 * Masking changes lengths, so the size of a masked log is not an offset in the stream. Such a
 * stream is read again from its start, and as many masked bytes as the log has are skipped.
 */
function openLog(file: LogFile, secrets: SecretValues, report: (text: string) => void): Log {
  const masker = secrets?.length ? createMasker(secrets.flatMap(formsToMask)) : undefined;
  let next = masker === undefined ? file.sizeAtOpen : 0;
  let toSkip = file.sizeAtOpen - next;

  function append(bytes: Uint8Array): void {
    if (bytes.length > toSkip) file.append(bytes.subarray(toSkip));
    toSkip = Math.max(0, toSkip - bytes.length);
  }

  return {
    next: () => next,
    write(offset, data) {
      if (secrets === undefined) {
        return report(
          "later output was discarded, because the values to mask in it are no longer known",
        );
      }
      if (offset > next) {
        report(`the plug-in skipped ${offset - next} bytes of output`);
        toSkip = Math.max(0, toSkip - (offset - next));
        next = offset;
      }
      const fresh = data.subarray(next - offset);
      next += fresh.length;
      append(masker?.push(fresh) ?? fresh);
    },
    close(isComplete) {
      if (isComplete && masker !== undefined) append(masker.end());
      file.close();
    },
  };
}

interface LogFile {
  readonly sizeAtOpen: number;
  append(bytes: Uint8Array): void;
  close(): void;
}

/** Writes are synchronous, so a plug-in that sends faster than the disk takes it fills no queue. */
function openFile(path: string, report: (text: string) => void): LogFile {
  function tried<T>(work: () => T): T | undefined {
    try {
      return work();
    } catch (error) {
      report(`some output could not be written (${(error as NodeJS.ErrnoException).code})`);
      return undefined;
    }
  }
  // The command may have replaced its log with a link or a FIFO.
  const { O_WRONLY, O_CREAT, O_APPEND, O_NOFOLLOW, O_NONBLOCK } = constants;
  const flags = O_WRONLY | O_CREAT | O_APPEND | O_NOFOLLOW | O_NONBLOCK;
  function open(): number {
    mkdirSync(dirname(path), { recursive: true });
    return openSync(path, flags, 0o644);
  }
  const file = tried(open);
  if (file === undefined) return { sizeAtOpen: 0, append() {}, close() {} };
  return {
    sizeAtOpen: tried(() => fstatSync(file).size) ?? 0,
    append: (bytes) => tried(() => writeFileSync(file, bytes)),
    close: () =>
      tried(() => {
        const { nlink, size } = fstatSync(file);
        closeSync(file);
        // A command that clears its directory has lost no output if it printed none.
        if (nlink === 0 && size === 0 && existsSync(dirname(path))) closeSync(open());
      }),
  };
}
