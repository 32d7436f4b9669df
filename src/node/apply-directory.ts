// `blanket node --apply DIR`. @see docs/task-types.md#apply-a-directory-automatically

import { readFile } from "node:fs/promises";
import { basename, dirname, join } from "node:path";

import { writeSynced } from "../adapters/identity-libp2p/data-file.ts";
import { bundleFiles, type BundlePart } from "../archive/bundle.ts";
import { createIncludeFilter } from "../archive/include-filter.ts";
import { syncPath } from "../archive/sync-path.ts";
import { timetable } from "../calendar/calendar.ts";
import { typeFilesBelow } from "../config/task-type/files-below.ts";
import type { Placement } from "../config/task-type/match-includes.ts";
import { stampOf } from "../config/task-type/read-type-file.ts";
import { typeNameOf } from "../config/task-type/type-file-name.ts";
import {
  includesOf,
  listTypeFiles,
  readTypeSource,
  type TypeSource,
} from "../config/task-type/type-source.ts";
import type { NodeConfig } from "../contract/config/config.ts";
import { BlanketError, errnoOf } from "../core/errors.ts";
import { limits } from "../core/limits.ts";
import type { Unapplied } from "../core/membership/member.ts";
import { movingSchedules, scheduleSourceOf, watchedSourceOf } from "../core/named/applied-type.ts";
import { placedProblem } from "../core/task-type/task-type.ts";
import { createPeriodic } from "../engine/base/lifecycle.ts";
import { errorMessage } from "../engine/base/session.ts";
import type { Clock } from "../ports/clock.ts";
import type { Control } from "../ports/control/control.ts";
import type { WatchedFile } from "../ports/control/task-types.ts";
import type { Files } from "../ports/files.ts";
import type { Log } from "../ports/log.ts";
import { sha256 } from "./sha256.ts";

interface ApplyDeps {
  readonly control: Pick<
    Control,
    "applyType" | "setFileGone" | "stopServersOf" | "definitions" | "status"
  >;
  readonly files: Pick<Files, "storeBlob">;
  readonly clock: Clock;
  readonly log: Log;
  /** Receives the current problem of each path. */
  readonly failures: Map<string, string>;
}

type ApplyConfig = Pick<NodeConfig, "applyDirectory" | "dataDirectory" | "uploadBytesMax" | "name">;

/** A file and its included files at the last check. */
interface Seen {
  readonly stamp: string;
  isDone: boolean;
  failure?: { readonly error: unknown; readonly retryAt: number };
}

interface State extends ApplyDeps {
  readonly config: ApplyConfig;
  readonly statePath: string;
  readonly directory: string;
  /**
   * The hash of the content that this node last applied, by type name. It starts with `goneMark`
   * once the schedules of a missing file are paused.
   */
  readonly applied: Map<string, string>;
  /** By path. */
  readonly seen: Map<string, Seen>;
  /** At how many checks in a row the file of an applied type was missing. */
  readonly absent: Map<string, number>;
}

const goneMark = "gone:";
const checkMs = 1_000;
/** An editor may save by renaming, so a file must be missing at two checks. */
const checksToPause = 2;
/** A server waits longer for its file, unless a new file could start it a second time. */
const checksToStop = 60;
/** A retry reads all included files again. */
const retryMs = 5_000;

/** Returns a function that stops it. @throws CONFIG_INVALID if the state file is damaged */
export async function startApplying(
  deps: ApplyDeps,
  config: ApplyConfig,
): Promise<() => Promise<void>> {
  const { applyDirectory } = config;
  if (applyDirectory === undefined) return async () => undefined;
  const statePath = join(config.dataDirectory, "applied.json");
  const applied = await readApplied(statePath);
  const state: State = {
    ...deps,
    config,
    statePath,
    directory: applyDirectory,
    applied,
    seen: new Map(),
    absent: new Map(),
  };
  for (const path of typeFilesBelow(applyDirectory)) {
    if (readTypeSource(path, timetable).type)
      deps.log.warn(`not applying ${path}, which is in a subdirectory`);
  }
  const loop = createPeriodic(deps.clock, checkMs, () =>
    logProblem(state, applyDirectory, async () => {
      // A node that is still joining does not know the cluster's types yet.
      if (deps.control.status().syncing) return;
      const paths = listTypeFiles(applyDirectory);
      for (const path of deps.failures.keys()) {
        if (!paths.includes(path) && path !== applyDirectory) deps.failures.delete(path);
      }
      // First, so that the schedule of a renamed file is never active twice.
      if (!(await followFiles(state, paths))) return;
      for (const path of paths) {
        await logProblem(state, path, () => checkFile(state, path));
      }
    }),
  );
  loop.start();
  return async () => loop.stop();
}

/** The failures in a form that is small enough for gossip. */
export function unappliedOf(failures: ReadonlyMap<string, string>): Unapplied {
  const paths = [...failures.keys()].toSorted().slice(0, limits.memberUnappliedMax);
  const files = paths.map((path) => ({
    path: path.slice(-limits.memberTextMax).toWellFormed(),
    error: (failures.get(path) ?? "").slice(0, limits.memberTextMax).toWellFormed(),
  }));
  return { count: failures.size, files };
}

/** Logs a failure once, although it is retried. */
async function logProblem(state: State, path: string, work: () => Promise<void>): Promise<void> {
  try {
    await work();
    state.failures.delete(path);
  } catch (error) {
    const reason = errorMessage(error);
    if (state.failures.get(path) !== reason) state.log.warn(`cannot apply ${path} yet: ${reason}`);
    state.failures.set(path, reason);
  }
}

/**
 * Pauses and resumes only on a change, so that it never undoes what a user or another node did
 * afterwards. Returns false if a file has just gone missing, because a new one may be its rename.
 */
async function followFiles(state: State, paths: readonly string[]): Promise<boolean> {
  const { applied, absent, seen } = state;
  const present = new Set(paths.map((path) => typeNameOf(basename(path))));
  for (const path of seen.keys()) if (!paths.includes(path)) seen.delete(path);
  for (const type of absent.keys()) if (present.has(type)) absent.delete(type);
  const missing = [...applied.keys()].filter((type) => !present.has(type));
  const isSettled = missing.every((type) => absent.has(type));
  for (const type of missing) await followMissing(state, type, paths);
  if (!isSettled) return false;
  for (const type of applied.keys())
    if (present.has(type) && isMarked(state, type)) await setGone(state, type, paths, false);
  return true;
}

async function followMissing(state: State, type: string, paths: readonly string[]): Promise<void> {
  const { control, config, log, absent, directory } = state;
  // An empty directory may be a mount point without its disk, so it never stops a server.
  const checksMax = paths.length === 0 ? checksToPause : Infinity;
  const checks = Math.min((absent.get(type) ?? 0) + 1, checksMax);
  const isGone = checks >= checksToPause;
  if (isGone && !isMarked(state, type)) await setGone(state, type, paths, true);
  if (isGone && (checks === checksToStop || newFiles(state, paths).some((file) => file.type))) {
    const file = watchedFile(state, type, paths);
    for (const name of await control.stopServersOf(file, `node ${config.name}`))
      log.warn(`stopped the run of the schedule ${name}, because its file has left ${directory}`);
  }
  // Last, so that a failure is tried again.
  absent.set(type, checks);
}

function isMarked({ applied }: State, type: string): boolean {
  return applied.get(type)?.startsWith(goneMark) === true;
}

function newFiles(state: State, paths: readonly string[]): readonly TypeSource[] {
  return paths.flatMap((path) => {
    const name = typeNameOf(basename(path)) ?? "";
    const isApplied = state.applied.has(name) && !isMarked(state, name);
    return isApplied ? [] : readTypeSource(path, timetable);
  });
}

function watchedFile(state: State, type: string, paths: readonly string[]): WatchedFile {
  const { directory } = state;
  // An invalid file counts, because it starts its schedules once it is fixed.
  const mayBeRenamed = newFiles(state, paths).some(
    (file) => file.type === undefined || (file.type.schedules ?? []).length > 0,
  );
  return { type, directory, moving: movingIn(state, directory), mayBeRenamed };
}

async function setGone(
  state: State,
  type: string,
  paths: readonly string[],
  isGone: boolean,
): Promise<void> {
  const { control, config, log, directory, applied } = state;
  const hash = applied.get(type) ?? "";
  const file = watchedFile(state, type, paths);
  const names = await control.setFileGone(file, isGone, `node ${config.name}`);
  // If the type was removed meanwhile, its file must be applied again.
  const isKept = control.definitions().types.some(({ name }) => name === type);
  const kept = isKept ? hash.slice(goneMark.length) : "";
  await noteApplied(state, type, isGone ? goneMark + hash : kept);
  for (const name of names) {
    if (isGone) log.warn(`paused the schedule ${name}, because its file has left ${directory}`);
    else log.info(`resumed the schedule ${name}, because its file is back in ${directory}`);
  }
}

async function checkFile(state: State, path: string): Promise<void> {
  const source = readTypeSource(path, timetable);
  const problems = source.problems.map((problem) => placedProblem(basename(path), problem));
  if (problems.length > 0) throw new BlanketError("TYPE_INVALID", problems.join(" "));
  const filter = createIncludeFilter(dirname(path));
  const includes = await includesOf(source, filter);
  const stamp = JSON.stringify([
    source.toml,
    [...includes].map(([to, from]) => [to, stampOf(from)]),
  ]);
  const seen = state.seen.get(path);
  // A file that is being written may be valid but incomplete, so it must be the same at two checks.
  if (seen?.stamp !== stamp) state.seen.set(path, { stamp, isDone: false });
  else if (!seen.isDone) {
    for (const notice of filter.notices(includes)) state.log.warn(notice);
    if (seen.failure && state.clock.monotonic() < seen.failure.retryAt) throw seen.failure.error;
    await applyIfNew(state, source, includes).catch((error: unknown) => {
      seen.failure = { error, retryAt: state.clock.monotonic() + retryMs };
      throw error;
    });
    seen.isDone = true;
  }
}

async function applyIfNew(state: State, source: TypeSource, files: Placement): Promise<void> {
  const { control, log, config, applied } = state;
  const { name, path, toml } = source;
  const parts = await bundleFiles(files);
  const includes = parts.map(({ read: _read, ...upload }) => upload);
  const hash = sha256(JSON.stringify([toml, includes]));
  if (applied.get(name) === hash) return;
  for (const part of parts) await storePart(state, part);
  const by = `node ${config.name}`;
  const moving = movingIn(state, dirname(path));
  const { result, schedules, warnings } = await control.applyType(
    { name, toml, includes, moving, source: watchedSourceOf(state.directory) },
    by,
  );
  await noteApplied(state, name, hash);
  const changes = schedules.map(
    (schedule) => `, schedule ${schedule.name} ${schedule.adopted ? "adopted" : schedule.result}`,
  );
  log.info(`applied ${path}: type ${name} ${result}${changes.join("")}`);
  for (const warning of warnings) log.warn(warning);
}

/** A schedule may also leave a type that this node has applied, and whose file is gone. */
function movingIn({ control, applied }: State, directory: string): readonly string[] {
  const types = listTypeFiles(directory).flatMap(
    (path) => readTypeSource(path, timetable).type ?? [],
  );
  const listed = types.flatMap(({ schedules = [] }) => schedules.map(({ name }) => name));
  const sources = new Map(
    control.definitions().schedules.map(({ name, source }) => [name, source]),
  );
  const isGoing = (source: string) => [...applied.keys()].map(scheduleSourceOf).includes(source);
  // A schedule in two files is a conflict.
  return movingSchedules(types, sources, isGoing).filter(
    (name) => listed.indexOf(name) === listed.lastIndexOf(name),
  );
}

async function storePart({ files, config }: State, part: BundlePart): Promise<void> {
  const stored = await files.storeBlob(part.read(), config.uploadBytesMax);
  if (stored.sha256 === part.sha256) return;
  throw new BlanketError("UPLOAD_INVALID", "an included file changed while it was read.");
}

async function readApplied(path: string): Promise<Map<string, string>> {
  try {
    const hashes = JSON.parse(await readFile(path, "utf8")) as Record<string, string>;
    return new Map(Object.entries(hashes));
  } catch (error) {
    if (errnoOf(error) === "ENOENT") return new Map();
    const message = `cannot read ${path} (${errorMessage(error)}); delete it to apply every file again.`;
    throw new BlanketError("CONFIG_INVALID", message, { file: path }, error);
  }
}

async function noteApplied(state: State, type: string, hash: string): Promise<void> {
  const { statePath, applied } = state;
  const hashes = { ...Object.fromEntries(applied), [type]: hash };
  await writeSynced(statePath, `${JSON.stringify(hashes)}\n`);
  await syncPath(dirname(statePath));
  applied.set(type, hash);
}
