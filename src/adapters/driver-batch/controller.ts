import type { Clock } from "../../ports/clock.ts";
import type { Log } from "../../ports/log.ts";
import {
  type Dialect,
  type JobRequest,
  type ListedJob,
  type Listing,
  messageOf,
  type Submission,
} from "./dialect.ts";
import type { RunCommand } from "./run-command.ts";
import type { Jobs } from "./state.ts";

/** All calls to a batch system's controller, at a polite pace. */
export interface Controller {
  /** Waits for its turn. Resolves to undefined if the job is no longer wanted by then. */
  submit(job: JobRequest, isWanted: () => boolean): Promise<Submission | undefined>;
  /** The jobs of that name, if the latest listing began after `since`. */
  jobs(name: string, since: number): Jobs;
  /** Why the latest status call failed, if it did. */
  problem(): string | undefined;
  /** Why the latest submission to this job's queue has to be repeated, if it has. */
  refusal(job: JobRequest): string | undefined;
  /** Starts the status calls, if they have stopped. */
  wake(): void;
  close(): void;
}

interface ControllerDeps {
  readonly clock: Clock;
  readonly log: Log;
  readonly run: RunCommand;
  readonly dialect: Dialect;
  readonly user: string;
  readonly pollIntervalMs: number;
  /** Status calls continue while this is true, and until one has succeeded. */
  hasJobs(): boolean;
  problemChanged(): void;
  shouldCancel(job: ListedJob): boolean;
}

interface State {
  readonly deps: ControllerDeps;
  readonly queue: { readonly job: JobRequest; run(): Promise<void> }[];
  submitting: number;
  /** After an unanswered submission, the others to its queue wait for an answered listing. */
  readonly paused: Set<string | undefined>;
  readonly refusals: Map<string | undefined, string>;
  listProblem?: string | undefined;
  listing?: { readonly beganAt: number; readonly byName: ReadonlyMap<string, ListedJob[]> };
  nextListAt: number;
  /** Set from the planning of a status call until it has finished. */
  cancelTimer?: (() => void) | undefined;
  isClosed: boolean;
}

const parallelSubmissionsMax = 4;
/** Keeps the command line short. The rest follow after the next listing. */
const cancelledJobsMax = 1_000;
/** The first status call after a pause waits this long, so that it includes the new jobs. */
const firstListDelayMs = 2_000;

export function createController(deps: ControllerDeps): Controller {
  const state: State = {
    deps,
    queue: [],
    submitting: 0,
    paused: new Set(),
    refusals: new Map(),
    nextListAt: 0,
    isClosed: false,
  };
  return {
    submit: (job, isWanted) =>
      new Promise((resolve) => {
        const run = async () => resolve(isWanted() ? await submit(state, job) : undefined);
        state.queue.push({ job, run });
        pump(state);
      }),
    jobs(name, since) {
      const { listing } = state;
      return listing && listing.beganAt > since ? (listing.byName.get(name) ?? []) : undefined;
    },
    problem: () => state.listProblem,
    refusal: ({ queue }) => state.refusals.get(queue),
    wake: () => plan(state, Math.min(firstListDelayMs, deps.pollIntervalMs)),
    close() {
      state.isClosed = true;
      state.cancelTimer?.();
    },
  };
}

function pump(state: State): void {
  while (!state.listProblem && !state.isClosed && state.submitting < parallelSubmissionsMax) {
    const at = state.queue.findIndex(({ job }) => !state.paused.has(job.queue));
    const [next] = at < 0 ? [] : state.queue.splice(at, 1);
    if (next === undefined) return;
    state.submitting += 1;
    void next.run().finally(() => {
      state.submitting -= 1;
      pump(state);
    });
  }
}

async function submit(state: State, job: JobRequest): Promise<Submission> {
  const { dialect, run } = state.deps;
  const submission = await submitJob(dialect, run, job);
  if (submission.kind === "unanswered") {
    state.refusals.set(job.queue, submission.message);
    state.paused.add(job.queue);
  } else state.refusals.delete(job.queue);
  return submission;
}

function plan(state: State, delayMsMin: number): void {
  const { clock } = state.deps;
  if (state.cancelTimer !== undefined || state.isClosed) return;
  const delayMs = Math.max(delayMsMin, state.nextListAt - clock.monotonic());
  state.cancelTimer = clock.after(delayMs, () => void pollAndPlan(state));
}

async function pollAndPlan(state: State): Promise<void> {
  const { deps } = state;
  const before = state.listProblem;
  if (deps.hasJobs() || before) {
    await poll(state).catch((error: unknown) => deps.log.error("could not list jobs", { error }));
    state.nextListAt = deps.clock.monotonic() + deps.pollIntervalMs;
  }
  state.cancelTimer = undefined;
  if (state.listProblem !== before) deps.problemChanged();
  if (deps.hasJobs() || state.listProblem) plan(state, 0);
}

async function poll(state: State): Promise<void> {
  const { clock, log, run, dialect, user } = state.deps;
  const beganAt = clock.monotonic();
  const listing = await listJobs(dialect, run, user);
  if (state.isClosed) return;
  if (listing.kind === "unanswered") {
    const fields = { driver: dialect.name, cause: listing.message };
    if (state.listProblem === undefined) log.warn("the batch system does not answer", fields);
    state.listProblem = listing.message;
    return;
  }
  state.listing = { beganAt, byName: Map.groupBy(listing.jobs, ({ name }) => name) };
  state.listProblem = undefined;
  state.paused.clear();
  pump(state);
  const unwanted = listing.jobs.filter((job) => state.deps.shouldCancel(job));
  if (unwanted.length === 0) return;
  const result = await run(dialect.cancel(unwanted.slice(0, cancelledJobsMax)));
  if (result.exitCode === 0) return;
  log.warn("could not cancel jobs; retrying", { driver: dialect.name, cause: messageOf(result) });
}

async function submitJob(dialect: Dialect, run: RunCommand, job: JobRequest): Promise<Submission> {
  const variant = dialect.variantFor?.(job);
  if (variant === undefined) return dialect.readSubmission(await run(dialect.submit(job)));
  const answer = await run(variant.ask);
  if (answer.exitCode === undefined) return { kind: "unanswered", message: messageOf(answer) };
  const command = variant.read(answer);
  return "kind" in command ? command : dialect.readSubmission(await run(command));
}

async function listJobs(dialect: Dialect, run: RunCommand, user: string): Promise<Listing> {
  const listing = dialect.readListing(await run(dialect.list(user)));
  return listing.kind === "partial" ? listing.read(await run(listing.next)) : listing;
}
