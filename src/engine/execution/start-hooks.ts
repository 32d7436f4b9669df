import type { Reason } from "../../core/causes.ts";
import type { RunRequest } from "../../ports/runner.ts";
import type { LiveTask } from "../replica/replica.ts";
import type { ReadyPlan } from "./run-plan.ts";
import type { Worker } from "./workers.ts";

/** A claimed attempt whose directory is ready. */
export interface StartingAttempt {
  readonly task: LiveTask;
  readonly attempt: number;
  readonly worker: Worker;
  readonly request: RunRequest;
  readonly plan: ReadyPlan;
  /** Aborts when the attempt is cancelled or superseded, or when the store is reloaded. */
  signal(): AbortSignal;
}

/** How far the work before a start got. */
export type Prepared =
  /** `environment` is added to the command's, and `io` and `request` replace those planned. */
  | ({ readonly kind: "ready"; readonly request?: RunRequest } & Partial<
      Pick<RunRequest, "environment" | "io">
    >)
  /** The attempt ends as an error, or as a success, without running. */
  | { readonly kind: "failed" | "skipped"; readonly reason: string }
  /** The task is released for any node to claim. */
  | { readonly kind: "unstarted" }
  /** The same after a delay, because its files or its account are out of reach. */
  | { readonly kind: "incomplete" }
  /** The same, and this node leaves it to others for a while. */
  | ({ readonly kind: "unprepared" } & Reason)
  /** The task stays claimed. The next recovery finds that the attempt never started. */
  | { readonly kind: "abandoned" };

/**
 * Work before a start. Returns undefined if the attempt needs none, so that other tasks do not wait
 * for a promise. A hook that waits must return once the attempt's signal aborts.
 */
export type StartHook = (starting: StartingAttempt) => Promise<Prepared> | undefined;

export interface StartHooks {
  add(hook: StartHook): void;
  /** Runs the hooks in the order in which they were added, until one is not `ready`. */
  run(starting: StartingAttempt): Promise<Prepared>;
}

export function createStartHooks(): StartHooks {
  const hooks: StartHook[] = [];
  return {
    add: (hook) => void hooks.push(hook),
    async run(starting) {
      let ready: Extract<Prepared, { kind: "ready" }> = { kind: "ready" };
      for (const hook of hooks) {
        const work = hook(ready.request ? withRequest(starting, ready.request) : starting);
        if (work === undefined) continue;
        const prepared = await work;
        if (prepared.kind !== "ready") return prepared;
        ready = {
          ...ready,
          ...prepared,
          environment: { ...ready.environment, ...prepared.environment },
        };
      }
      return ready;
    },
  };
}

/** A later hook builds on the request of an earlier one. */
function withRequest(starting: StartingAttempt, request: RunRequest): StartingAttempt {
  return { ...starting, request, plan: { ...starting.plan, request } };
}
