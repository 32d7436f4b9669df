import { BlanketError } from "../../core/errors.ts";
import type { JournalStarting } from "../../core/journal.ts";
import type { TypeFault } from "../../core/placement/why.ts";
import { sleep } from "../../core/sleep.ts";
import type { TypeEntry } from "../../core/task-type/type-entry.ts";
import { votersOf } from "../../core/task/record.ts";
import type { FileReference } from "../../core/task/spec.ts";
import type { StoreOperation } from "../../ports/store.ts";
import type { EnginePorts, EngineOptions } from "../base/ports.ts";
import { errorMessage, startsFrom, type Session } from "../base/session.ts";
import { fetchBlobs } from "../files/fetch-blobs.ts";
import type { Members } from "../membership/members.ts";
import type { LiveTask, Replica } from "../replica/replica.ts";
import { planRun, type RunPlan } from "./run-plan.ts";
import type { Worker } from "./workers.ts";

interface AttemptPlanDeps {
  readonly ports: EnginePorts;
  readonly options: EngineOptions;
  readonly session: Session;
  readonly replica: Replica;
  readonly members: Members;
}

/** A claim with all that the start of its attempt needs. */
export interface AttemptPlan {
  readonly task: LiveTask;
  readonly attempt: number;
  readonly worker: Worker;
  readonly journal: JournalStarting;
  /** Go to disk in one batch with the claim. */
  readonly operations: readonly StoreOperation[];
  readonly plan: RunPlan;
}

/**
 * What became of the task's directory. `abandoned`: nobody wants it any more. `incomplete`: nodes
 * that may have its uploads are away.
 */
export type DirectoryResult =
  | { readonly kind: "ready" | "abandoned" | "incomplete" }
  | { readonly kind: "failed"; readonly reason: string };

/**
 * Plans attempt `attempt` of a task on a free worker of this node, by the type as it is now;
 * undefined where tasks can't be started, or the type is not here.
 */
export function planAttempt(
  deps: AttemptPlanDeps,
  task: LiveTask,
  attempt: number,
  worker: Worker,
): AttemptPlan | undefined {
  const { ports, session } = deps;
  const { working } = task;
  const entry = ports.types.lookup(working.decided.spec.type);
  const served = startsFrom(session);
  if (served === undefined || entry?.type === undefined) return undefined;
  const plan = planRun(deps, served, { record: working, attempt, entry, type: entry.type });
  const journal = startingEntry(deps, worker, entry, plan);
  const key = `${task.id}/${attempt}`;
  const operations = [{ kind: "put", table: "journal", key, value: journal }] as const;
  return { task, attempt, worker, journal, operations, plan };
}

/** A disk that is full, or a process that has no file left to open, is looked at again so soon. */
const directoryAgainMs = 1_000;
const mayPass: ReadonlySet<unknown> = new Set(["ENOSPC", "EDQUOT", "EMFILE", "ENFILE", "EROFS"]);

/**
 * Begun while the claim is on its way to disk: an empty directory promises nothing. Where the disk
 * has no room the task keeps its worker and waits, as what waits behind it would have to.
 */
export async function makeDirectory(
  deps: AttemptPlanDeps,
  { task, plan }: AttemptPlan,
): Promise<DirectoryResult> {
  if (plan.kind === "impossible") return { kind: "failed", reason: plan.reason };
  const { files, clock, log } = deps.ports;
  for (;;) {
    try {
      if (!(await hasUploads(deps, task, plan.directory.files))) return { kind: "incomplete" };
      await files.prepare(plan.directory);
      return { kind: "ready" };
    } catch (error) {
      const reason = errorMessage(error);
      if (!isShortage(error)) return { kind: "failed", reason };
      log.warn("a task waits for its directory", { task: task.id, reason });
      await sleep(clock, directoryAgainMs);
      if (!isWanted(deps, task)) return { kind: "abandoned" };
    }
  }
}

/** False where those that are missing may be on nodes that can't be asked now. */
async function hasUploads(
  deps: AttemptPlanDeps,
  { id, working }: LiveTask,
  files: readonly FileReference[],
): Promise<boolean> {
  if (files.length === 0) return true;
  const unheard = await fetchBlobs(deps, files, [working.origin, ...votersOf(working)]);
  if (unheard.length === 0) return true;
  const nodes = unheard.map(deps.members.nameOf);
  deps.ports.log.warn("a task waits for nodes that may have its files", { task: id, nodes });
  return false;
}

function isShortage(error: unknown): boolean {
  return (
    error instanceof BlanketError &&
    error.code === "STORE_UNAVAILABLE" &&
    mayPass.has(error.details["errno"])
  );
}

/** Whether the claim still stands, and its task is to be started. */
function isWanted({ session, replica }: AttemptPlanDeps, task: LiveTask): boolean {
  const { value } = task.working.decided;
  const isClaimed = value.phase === "CLAIMED" && !value.stop;
  return session.phase === "ready" && replica.live(task.id) === task && isClaimed;
}

/** Whether and why tasks of this type can't be run here now. */
export function typeFault(entry: TypeEntry | undefined): TypeFault {
  if (entry === undefined) return "missing";
  return entry.type === undefined ? "invalid" : undefined;
}

function startingEntry(
  { ports }: AttemptPlanDeps,
  worker: Worker,
  entry: TypeEntry,
  plan: RunPlan,
): JournalStarting {
  const isReady = plan.kind === "ready";
  const { external } = worker;
  return {
    kind: "starting",
    kernelBootId: ports.runner.kernelBootId(),
    startedAt: ports.clock.now(),
    worker: worker.id,
    typeDigest: entry.digest,
    timeoutMs: isReady ? plan.request.timeoutMs : 0,
    killGraceMs: isReady ? plan.request.killGraceMs : 0,
    typeEnvironment: isReady ? plan.typeEnvironment : {},
    ...(external === undefined ? {} : { external }),
  };
}
