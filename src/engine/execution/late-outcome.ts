import type { TaskId } from "../../core/ids.ts";
import type { Outcome } from "../../core/register/value.ts";
import { attemptKey } from "../../core/store/journal.ts";
import { awaitsLateOutcome, withLateOutcome } from "../../core/task/late-outcome.ts";
import type { EnginePorts } from "../base/ports.ts";
import { canSettle, type Session } from "../base/session.ts";
import type { Replica } from "../replica/replica.ts";
import type { CollectDeps } from "./collect-outputs.ts";
import { collectAttempt } from "./collect-pack.ts";

interface LateOutcomeDeps {
  readonly ports: EnginePorts;
  readonly replica: Replica;
}

/** Adds the result and the outputs to a late outcome, if it will be displayed as the task's. */
export async function collectLate(
  deps: LateOutcomeDeps & CollectDeps & { readonly session: Session },
  id: TaskId,
  attempt: number,
  outcome: Outcome,
): Promise<Outcome> {
  const { replica, session } = deps;
  const record = replica.live(id)?.working ?? (await replica.fetch(id));
  if (record === undefined || record.removed || !awaitsLateOutcome(record, attempt)) return outcome;
  const isWanted = (): boolean => canSettle(session) && replica.rows.get(id) !== undefined;
  return collectAttempt(deps, { record, attempt, outcome, isWanted });
}

/**
 * Stores the real outcome of a local attempt that the cluster had given up, and deletes its journal
 * entry. `outcome` is undefined if there is none to report.
 */
export async function storeLateOutcome(
  { replica, ports }: LateOutcomeDeps,
  id: TaskId,
  attempt: number,
  outcome: Outcome | undefined,
): Promise<void> {
  const journal = { kind: "delete", table: "journal", key: attemptKey(id, attempt) } as const;
  const task = await replica.load(id);
  const { working } = task ?? {};
  const next =
    working === undefined || outcome === undefined
      ? working
      : withLateOutcome(working, attempt, outcome);
  if (task === undefined || next === undefined || next === working) {
    await task?.committed;
    if (task !== undefined) replica.release(task);
    await ports.store.write([journal]);
  } else await replica.commit(task, next, { more: [journal] });
}
