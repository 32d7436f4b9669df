import { closeSync, fchownSync, fstatSync, renameSync, rmSync } from "node:fs";

import type { RunUser } from "../../contract/keeper/as-user.ts";
import type { ProcessStat } from "../../contract/proc/stat.ts";
import { limits } from "../../core/limits.ts";
import { livePath, logStreams } from "../../core/log/live.ts";
import { createMasker } from "../../core/log/masker.ts";
import { logOrderName } from "../../core/log/order.ts";
import { codeOf, errorCode } from "../error-code.ts";
import { isStill } from "../process/processes.ts";
import { openTap, type TapOpening } from "../streams/tap.ts";
import { nothing } from "../timer.ts";
import type { Loss } from "./disk.ts";
import { checkRoomForLogs, completeLogs, logPaths, openLog, recoverLogs } from "./log-files.ts";
import { appendLine, writeLine } from "./notices.ts";
import { createOrderFile, type OrderFile } from "./order-file.ts";
import type { Output } from "./output.ts";
import type { PipeCalls } from "./pipe-calls.ts";
import type { PipePair, PipePool } from "./pipe-pool.ts";
import { findStandbys, standbyNote } from "./standby.ts";

export interface Outputs {
  /** Masking needs pipes. If this is false, `open` ignores the secrets and `tap`. */
  readonly canMask: boolean;
  /** @throws an error with an errno `code`, and a `path` if a log cannot be opened */
  open(opening: Opening): Output;
  /** The output of a run that an earlier keeper started, which its standby now writes. */
  inherit(directory: string): Output;
}

/** Without these, commands write directly to their log files. */
export interface Pipes {
  readonly calls: PipeCalls;
  readonly pool: PipePool;
}

export function createOutputs(pipes: Pipes | undefined): Outputs {
  let standbys: ReturnType<typeof findStandbys> | undefined;
  return {
    canMask: pipes !== undefined,
    open(opening) {
      const { tap } = opening;
      if (tap === undefined || pipes === undefined) return open(pipes, opening);
      const log = tap.hasLog ? open(pipes, { ...opening, secrets: [] }) : undefined;
      try {
        return openTap(pipes.calls, { ...opening, ...tap }, log);
      } catch (error) {
        log?.discard();
        throw error;
      }
    },
    inherit(directory) {
      standbys ??= findStandbys();
      // An earlier keeper may have written the logs inside the directory.
      const notes = [true, false].flatMap((live) =>
        [true, false].map((isMasked) => standbyNote(logPaths(directory, live), isMasked)),
      );
      return inherited(
        directory,
        notes.flatMap((note) => standbys?.get(note) ?? []),
      );
    },
  };
}

interface Opening {
  readonly directory: string;
  readonly isHurried: () => boolean;
  readonly secrets: readonly string[];
  readonly user: RunUser | undefined;
  /** The command records the order of its logs itself. */
  readonly hasOwnOrder: boolean;
  readonly tap?: (Pick<TapOpening, "io" | "hangUp"> & { readonly hasLog: boolean }) | undefined;
}

function open(pipes: Pipes | undefined, opening: Opening): Output {
  const { directory, secrets, user } = opening;
  const paths = logPaths(directory, true);
  const pair = pipes?.pool.take(user);
  const files: (number | undefined)[] = paths.map(() => undefined);
  const openers = paths.map((path, index) => (): number => {
    if (files[index] !== undefined) return files[index];
    const file = (files[index] = openLog(path, pair === undefined));
    pipes?.calls.seekToEnd(file);
    return file;
  });
  const createLogs = (): void => openers.forEach((opener) => codeOf(opener));
  let opened: readonly number[] = [];
  try {
    pair?.note(paths, secrets);
    if (mayCreateLate(pair, opening)) checkRoomForLogs(directory);
    else opened = openers.map((opener) => opener());
  } catch (error) {
    closeAll(files);
    pair?.release();
    if (errorCode(error) !== "ENOENT") remove(paths);
    throw error;
  }
  if (user !== undefined) handOver(opened, pair, user);
  const order = orderOf(directory, files);
  if (pair !== undefined) attachPumps(pair, openers, order, opening);

  let isReleased = false;
  function release(done: (loss: Loss | undefined) => void): void {
    isReleased = true;
    drain(pair?.pipes ?? [], undefined, (loss) => {
      // A network file system may report a failed write only now.
      const code = closeAll(files);
      pair?.release();
      done(loss ?? lossOf(code));
    });
  }

  return {
    ends: pair?.pipes.map(({ writeEnd }) => writeEnd ?? -1) ?? opened,
    createLogs,
    notify(line) {
      if (pair?.pipes[1] === undefined) appendLine(directory, line);
      else writeLine(pair.pipes[1].readEnd, line, () => isReleased);
    },
    isHeld: () => pair?.isHeld() === true,
    close: (done) =>
      release((loss) => {
        const wasOpened = files.map((file) => file !== undefined);
        const code = completeLogs(directory, wasOpened);
        if (order.close()) moveOrderIn(directory);
        done(loss ?? lossOf(code));
      }),
    discard: () => release(() => remove(order.close() ? [...paths, orderPath(directory)] : paths)),
  };
}

function attachPumps(
  { pipes }: PipePair,
  openers: readonly (() => number)[],
  order: OrderFile,
  { isHurried, secrets, hasOwnOrder }: Opening,
): void {
  for (const [index, stream] of logStreams.entries()) {
    const file = openers[index];
    if (file === undefined) continue;
    const masker = secrets.length > 0 ? createMasker(secrets) : undefined;
    const willWrite = hasOwnOrder ? nothing : () => order.willWrite(stream);
    pipes[index]?.pump.attach({ file, isHurried, masker, willWrite });
  }
}

function orderOf(directory: string, files: readonly (number | undefined)[]): OrderFile {
  return createOrderFile(orderPath(directory), () => {
    const [stdout = 0, stderr = 0] = files.map((file) => file && fstatSync(file).size);
    return { stdout, stderr };
  });
}

function orderPath(directory: string): string {
  return livePath(directory, logOrderName);
}

/** If it cannot be moved, the daemon reads it where it is. */
function moveOrderIn(directory: string): void {
  codeOf(() => renameSync(orderPath(directory), `${directory}/${logOrderName}`));
}

/** Otherwise the command or the change of owner needs the files at the start. */
function mayCreateLate(pair: PipePair | undefined, { user }: Opening): boolean {
  return pair !== undefined && user === undefined;
}

/** Returns the errno name of the first failure. */
function closeAll(files: readonly (number | undefined)[]): string | undefined {
  return files.flatMap((file) => codeOf(() => file !== undefined && closeSync(file)) ?? [])[0];
}

function lossOf(code: string | undefined): Loss | undefined {
  return code === undefined ? undefined : { bytes: 0, code };
}

/** Opening /dev/stdout needs permission on the pipe or the file behind it. */
function handOver(files: readonly number[], pair: PipePair | undefined, user: RunUser): void {
  for (const file of [...files, ...(pair?.pipes.map(({ readEnd }) => readEnd) ?? [])]) {
    codeOf(() => fchownSync(file, user.userId, user.groupId));
  }
}

function remove(paths: readonly string[]): void {
  for (const path of paths) codeOf(() => rmSync(path));
}

function drain(
  [pipe, ...rest]: PipePair["pipes"],
  before: Loss | undefined,
  done: (loss: Loss | undefined) => void,
): void {
  if (pipe === undefined) return done(before);
  pipe.pump.drain((loss) => {
    const sum = loss && { code: loss.code, bytes: loss.bytes + (before?.bytes ?? 0) };
    drain(rest, sum ?? before, done);
  });
}

const standbyCheckMs = 10;

function inherited(directory: string, standbys: readonly ProcessStat[]): Output {
  return {
    ends: [],
    createLogs: () => undefined,
    notify: (line) => appendLine(directory, line),
    isHeld: () => standbys.some(isStill),
    close(done) {
      const untilMs = performance.now() + limits.keeperStandbyWaitMs;
      (function check(): void {
        if (standbys.some(isStill) && performance.now() < untilMs) {
          setTimeout(check, standbyCheckMs);
          return;
        }
        recoverLogs(directory);
        done(undefined);
      })();
    },
    discard: () => undefined,
  };
}
