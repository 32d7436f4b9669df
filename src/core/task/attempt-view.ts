// The attempts in a task's view.

import type { NodeId } from "../ids.ts";
import type { TaskRecord } from "../record/record.ts";
import type { Outcome } from "../register/value.ts";
import { rfc3339 } from "../rfc3339.ts";
import type { Masked } from "../task-type/mask.ts";
import { causeOf } from "./cause-of.ts";
import { impliedReason, isFinal, outcomeState, type TaskState } from "./state.ts";
import type { AttemptView } from "./task-view.ts";

interface Facts {
  readonly state: TaskState;
  nodeName(id: NodeId): string;
}

export function attemptFields(
  record: TaskRecord,
  outcome: Outcome | undefined,
  context: Facts,
  shown: Masked,
) {
  return {
    attempt: record.decided.value.n,
    attempts: attemptsOf(record, outcome, context, shown),
    ...endFields(outcome),
  };
}

function attemptsOf(
  record: TaskRecord,
  last: Outcome | undefined,
  context: Facts,
  shown: Masked,
): readonly AttemptView[] {
  return Object.entries(record.started).map(([number, started]) => {
    const attempt = Number(number);
    const isNewest = attempt === record.decided.value.n;
    const isSuperseded = !isNewest || record.decided.value.phase === "OPEN";
    const outcome =
      record.ended[attempt] ?? (isNewest && isFinal(context.state) ? last : undefined);
    // Only its owner reports an attempt's end, so an attempt that was rerun elsewhere has none.
    const isLost = isSuperseded && outcome === undefined;
    const stated = outcome?.reason && shown.text(outcome.reason);
    const state = outcome ? outcomeState(outcome.kind) : context.state;
    const reason = stated || (isLost ? whyLost(record) : attemptReason(outcome, state));
    const cause = causeOf({ ...outcome, job: record.job ?? null, state });
    return {
      attempt,
      node: context.nodeName(started.node),
      workerId: started.worker,
      pid: started.pid,
      startedAt: rfc3339(started.at),
      finishedAt: timeText(outcome?.at),
      reason,
      cause: isLost ? "node-lost" : reason === null ? null : cause,
      ...endFields(outcome),
    };
  });
}

function attemptReason(outcome: Outcome | undefined, state: TaskState): string | null {
  return outcome?.kind === "timedout" ? "timed out" : impliedReason(state, endFields(outcome));
}

function whyLost({ decided: { spec } }: TaskRecord): string {
  const hasEngine = spec.driver === "docker" || spec.driver === "container";
  return `lost with its node${hasEngine ? ", or not started because Docker was down" : ""}`;
}

export function endFields(outcome: Outcome | undefined) {
  const { exitCode = null, signal = null, usage } = outcome ?? {};
  return {
    exitCode,
    signal,
    usage: usage ? { cpuMs: usage.cpuMs, memoryBytesPeak: usage.memoryBytesPeak } : null,
  };
}

export function timeText(unixMs: number | undefined): string | null {
  return unixMs === undefined ? null : rfc3339(unixMs);
}
