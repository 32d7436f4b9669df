import { assert } from "../errors.ts";
import { epochOf } from "../record/chain.ts";
import { type TaskRecord, votersOf } from "../record/record.ts";
import type { OpenValue } from "../register/value.ts";
import type { Dependency } from "../spec/dependency.ts";
import { isGroup } from "../spec/kinds.ts";

/**
 * Opens an ended group again, for a retry. CLOSED is final, so the group continues in a new epoch.
 * That needs no vote: the epoch follows from the closed value alone, so all nodes that retry the
 * group add the same one. `n` counts the retries.
 */
export function reopened(record: TaskRecord): TaskRecord {
  const { phase, seq, n, rev, specHash, ops } = record.decided.value;
  assert(phase === "CLOSED", `${record.id} was reopened before it had ended`);
  const next = { seq: seq + 1, n: n + 1, rev, specHash, ops };
  const init: OpenValue = { phase: "OPEN", paused: false, ...next };
  return {
    ...record,
    chain: [...record.chain, { voters: votersOf(record), init }],
    decided: { epoch: epochOf(record) + 1, value: init, spec: record.decided.spec },
  };
}

/** The round that a new dependent waits for, because its voters may not have heard of a retry. */
export function awaitedRound({ decided }: TaskRecord): Pick<Dependency, "round"> {
  const round = decided.value.n;
  return isGroup(decided.spec) && round > 0 ? { round } : {};
}
