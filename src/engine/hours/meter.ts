import { BlanketError } from "../../core/errors.ts";
import {
  type Charge,
  dayOf,
  daysOf,
  emptySheet,
  gapOf,
  gapSheet,
  hasRoomFor,
  joinSpans,
  type Sheet,
  sheetId,
  type Span,
  withSpan,
} from "../../core/hours/sheet.ts";
import { hexOf, type NodeId, type TaskId } from "../../core/ids.ts";
import { journaledCharge } from "../../core/older-data/uncharged-attempt.ts";
import type { TaskRecord } from "../../core/record/record.ts";
import { toResourcesView } from "../../core/resources/resources.ts";
import {
  attemptKey,
  isOfBoot,
  type JournalStarting,
  noBootId,
  type RunEnd,
} from "../../core/store/journal.ts";
import type { Clock } from "../../ports/clock.ts";
import type { Store, StoreOperation } from "../../ports/store.ts";
import type { EngineOptions, EnginePorts } from "../base/ports.ts";
import type { Drivers } from "../drivers/drivers.ts";
import type { Replica } from "../replica/replica.ts";
import type { Sheets } from "./sheets.ts";

interface MeterDeps {
  readonly ports: Pick<EnginePorts, "clock" | "hash" | "random" | "runner">;
  readonly options: Pick<EngineOptions, "nodeId" | "name">;
  readonly sheets: Sheets;
  /** The time on which most live nodes agree, or else this node's. */
  agreedTime(): number;
  replica(): Replica;
}

/**
 * Counts the run time of this node's attempts. Every attempt has a journal entry, which is deleted
 * once however the attempt ends. The same batch writes its hours.
 */
export interface HoursMeter {
  /** Adds the hours to each write that deletes a journal entry. */
  counting(store: Store): Store;
  /** Notes the starts and ends that the drivers report. */
  watching(drivers: Drivers): Drivers;
  /** Call it for each stored journal entry, before its driver is asked about it. */
  load(id: TaskId, attempt: number, entry: JournalStarting, saved: SavedSpans): Promise<void>;
  /** The run time so far of the attempts that are in no stored sheet. */
  running(): readonly Span[];
  /** The same, for each attempt. */
  spansToSave(): SavedSpans;
  /** The stored sheets to which this process can add. Their versions come from one counter. */
  ownSheets(): readonly Sheet[];
  today(): number;
  reset(): void;
}

/** By `savedKey`. */
export type SavedSpans = ReadonlyMap<string, Span>;

/** A time on this node's wall clock, with the clocks at the moment when it was reported. */
interface Report {
  readonly at: number;
  readonly now: number;
  readonly monotonic: number;
}

interface Attempt {
  readonly id: TaskId;
  readonly charge: Charge | undefined;
  readonly claimedAt: number;
  /** This process launched it or found it running, so a loss is noticed when it happens. */
  isWatched: boolean;
  /** It no longer runs, and may have no known end. A reboot can also erase its start. */
  mayBeLost?: boolean;
  /** The run time that an earlier process saved. It counts if the end is unknown. */
  readonly saved?: Span | undefined;
  start?: Report;
  end?: Report;
  isCounted?: boolean;
}

interface State {
  readonly deps: MeterDeps;
  /** By the key of the journal entry, until its deletion is on disk. */
  readonly attempts: Map<string, Attempt>;
  /** By day, including unfinished writes. A stored sheet is never continued: it may be outdated. */
  readonly own: Map<number, readonly Sheet[]>;
  version: number;
}

/** A smaller difference between two clocks is noise. */
const toleranceMs = 2_000;

export function chargeFor({ rows }: Replica, node: NodeId, record: TaskRecord): Charge {
  const { cpus = 1, gpus = 0 } = toResourcesView(record.decided.spec.resources);
  return { node, owner: rows.ownerOf(record), cpus, gpus };
}

export function createHoursMeter(deps: MeterDeps): HoursMeter {
  const state: State = { deps, attempts: new Map(), own: new Map(), version: 0 };
  const { attempts, own } = state;
  const { clock, runner } = deps.ports;
  return {
    counting: (store) => counting(state, store),
    watching: (drivers) => watching(state, drivers),
    async load(id, number, entry, saved) {
      const replica = deps.replica();
      const record = replica.live(id)?.working ?? (await storedRecord(replica, id));
      const started = record?.started[number];
      const node = started?.node ?? deps.options.nodeId;
      attempts.set(attemptKey(id, number), {
        id,
        charge: journaledCharge(entry, () => record && chargeFor(replica, node, record)),
        claimedAt: entry.startedAt,
        isWatched: false,
        saved: saved.get(savedKey(deps, attemptKey(id, number), entry.startedAt)),
        mayBeLost: entry.kernelBootId !== noBootId && !isOfBoot(entry, runner.kernelBootId()),
        ...(started && { start: reportOf(clock, started.at) }),
      });
    },
    running: () => joinSpans([...spansSoFar(state).values()]),
    spansToSave: () => spansSoFar(state),
    ownSheets: () => [...own.values()].flat().flatMap(({ id }) => deps.sheets.stored.get(id) ?? []),
    today: () => dayOf(deps.agreedTime()),
    reset() {
      attempts.clear();
      own.clear();
    },
  };
}

/** A task's key can bring its id back, and the disk of a new identity may be an old copy. */
function savedKey({ options }: MeterDeps, attempt: string, claimedAt: number): string {
  return `${options.nodeId} ${attempt} ${claimedAt}`;
}

function spansSoFar({ deps, attempts }: State): SavedSpans {
  const { clock } = deps.ports;
  const present = reportOf(clock, clock.now());
  const now = deps.agreedTime();
  const spans = new Map<string, Span>();
  for (const [key, attempt] of attempts) {
    const end = attempt.end ?? (attempt.mayBeLost ? undefined : present);
    const span = spanOf(deps, attempt, end, { ...present, now }) ?? attempt.saved;
    if (span !== undefined) spans.set(savedKey(deps, key, attempt.claimedAt), span);
  }
  return spans;
}

async function storedRecord(replica: Replica, id: TaskId): Promise<TaskRecord | undefined> {
  try {
    return await replica.fetch(id);
  } catch (error) {
    if (error instanceof BlanketError && error.code === "RECORD_DAMAGED") return undefined;
    throw error;
  }
}

function reportOf(clock: Clock, at: number): Report {
  const now = clock.now();
  return { at: Math.min(at, now), now, monotonic: clock.monotonic() };
}

function watching({ deps, attempts }: State, drivers: Drivers): Drivers {
  const { clock } = deps.ports;
  function noteEnd(attempt: Attempt | undefined, { cause, at }: RunEnd): void {
    if (attempt === undefined) return;
    // The time of a loss is when it was noticed, which can be days later.
    if (cause === "lost" && !attempt.isWatched) attempt.mayBeLost = true;
    else attempt.end ??= reportOf(clock, at);
  }
  return {
    ...drivers,
    listen: (listener) =>
      drivers.listen({
        ...listener,
        started(id, number, pid, at) {
          const attempt = attempts.get(attemptKey(id, number));
          if (attempt !== undefined) attempt.start ??= reportOf(clock, at);
          listener.started(id, number, pid, at);
        },
        ended(id, number, end) {
          noteEnd(attempts.get(attemptKey(id, number)), end);
          listener.ended(id, number, end);
        },
      }),
    async recover(journaled) {
      const facts = await drivers.recover(journaled);
      const attempt = attempts.get(attemptKey(journaled.id, journaled.attempt));
      if (attempt === undefined || !("startedAt" in facts)) return facts;
      attempt.start ??= reportOf(clock, facts.startedAt);
      attempt.mayBeLost = facts.kind === "vanished";
      if (facts.kind === "ended") noteEnd(attempt, facts.end);
      // Only a local driver has looked at the process.
      if (facts.kind === "running" && drivers.of(journaled.journal).traits.isLocal)
        attempt.isWatched = true;
      return facts;
    },
  };
}

function counting(state: State, store: Store): Store {
  const { attempts, deps } = state;
  return {
    ...store,
    write(operations, options) {
      const ended = followJournal(state, operations);
      if (ended.length === 0) return store.write(operations, options);
      const hours = deps.sheets.prepare(ended.flatMap(([, attempt]) => count(state, attempt)));
      const written = store.write([...operations, ...hours], options);
      function settle(): void {
        deps.sheets.settle(hours);
        for (const [key, attempt] of ended) if (attempts.get(key) === attempt) attempts.delete(key);
      }
      // The caller gets the failure, after which the store is loaded again.
      written.then(settle, () => undefined);
      return written;
    },
  };
}

/** Notes new journal entries, and returns the attempts whose entries are deleted. */
function followJournal({ attempts }: State, operations: readonly StoreOperation[]) {
  const ended: (readonly [string, Attempt])[] = [];
  for (const operation of operations) {
    if (operation.table !== "journal") continue;
    const { key } = operation;
    const known = attempts.get(key);
    const open = known?.isCounted ? undefined : known;
    if (operation.kind === "delete") {
      if (open === undefined) continue;
      open.isCounted = true;
      ended.push([key, open]);
    } else if (operation.value.kind === "starting") {
      const { charge, startedAt: claimedAt } = operation.value;
      const id = key.slice(0, key.indexOf("/")) as TaskId;
      if (open?.claimedAt !== claimedAt)
        attempts.set(key, { id, charge, claimedAt, isWatched: true });
    }
  }
  return ended;
}

/** Returns the sheets that the attempt changes. */
function count(state: State, attempt: Attempt): readonly Sheet[] {
  const { deps } = state;
  const { clock, hash } = deps.ports;
  if (attempt.start === undefined && !attempt.mayBeLost) return [];
  const now = deps.agreedTime();
  const today = dayOf(now);
  const span = spanOf(deps, attempt, attempt.end, { now, monotonic: clock.monotonic() });
  if (span !== undefined) return addSpan(state, span, today);
  const { saved, start, claimedAt } = attempt;
  const firstDay = Math.min(today, dayOf(saved?.to ?? start?.at ?? claimedAt));
  const gap = gapSheet(hash, gapOf("lost", deps.options.name, today, firstDay));
  return saved ? [gap, ...addSpan(state, saved, today)] : [gap];
}

function addSpan(state: State, span: Span, today: number): readonly Sheet[] {
  const { deps, own } = state;
  const { hash, random } = deps.ports;
  for (const day of own.keys()) if (day < deps.sheets.firstKeptDay()) own.delete(day);
  state.version += 1;
  return daysOf(span).map((day) => {
    const all = own.get(day) ?? [];
    const before =
      all.find((sheet) => hasRoomFor(sheet, span.owner)) ??
      emptySheet(sheetId(hash, hexOf(random.bytes(16))), day, today);
    const after = { ...withSpan(before, span), version: state.version };
    own.set(day, [...all.filter((sheet) => sheet !== before), after]);
    return after;
  });
}

/** In agreed time, which is `present.now` at this moment. Undefined if it is not known. */
function spanOf(
  { options, replica }: MeterDeps,
  { id, charge, start, isWatched }: Attempt,
  end: Report | undefined,
  present: Omit<Report, "at">,
): Span | undefined {
  if (charge === undefined || start === undefined || end === undefined) return undefined;
  const { node, ...rate } = charge;
  // The disk may be an old copy, whose original has counted the attempt.
  if (node !== options.nodeId && !isWatched) return undefined;
  const to = timeOn(present, end);
  const owner = inheritedOwner(replica(), id) ?? rate.owner;
  return { ...rate, owner, from: to - Math.max(0, end.at - timeOn(end, start)), to };
}

/** A member can be claimed before its group's record, which has the owner, reaches this node. */
function inheritedOwner({ rows }: Replica, id: TaskId): string | undefined {
  const row = rows.get(id);
  const owner = row && rows.ownerOf(row);
  return owner === row?.specOwner ? undefined : owner;
}

/** The reported time on another reading of the clocks. It differs if the wall clock was set. */
function timeOn(reading: Omit<Report, "at">, report: Report): number {
  const jumpMs = reading.now - report.now - (reading.monotonic - report.monotonic);
  return report.at + (Math.abs(jumpMs) < toleranceMs ? 0 : jumpMs);
}
