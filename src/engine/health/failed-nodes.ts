import { isFailure, type Verdict } from "../../core/health/verdict.ts";
import type { NodeId, TaskId } from "../../core/ids.ts";
import { limits } from "../../core/limits.ts";
import type { TaskRecord } from "../../core/record/record.ts";
import { attemptKey } from "../../core/store/journal.ts";
import type { Replica } from "../replica/replica.ts";

/** Knows on which nodes a task has failed, so that its next attempt can prefer another. */
export interface FailedNodes {
  /** One entry for each failed attempt, including the last one of the task that this retries. */
  of(record: TaskRecord): readonly NodeId[];
  /** The node on which the original of a manual retry failed, if it did. */
  ofOriginal(retryOf: TaskId | undefined): NodeId | undefined;
  observe(record: TaskRecord, verdict: Verdict): void;
}

export function createFailedNodes({ replica }: { readonly replica: Replica }): FailedNodes {
  /** A record names the node of an attempt only if its command started. These are the others. */
  const unstarted = new Map<string, NodeId>();

  function ofOriginal(retryOf: TaskId | undefined): NodeId | undefined {
    const row = retryOf === undefined ? undefined : replica.rows.get(retryOf);
    return row?.bucket === "ERROR" || row?.bucket === "TIMEDOUT" ? row.node : undefined;
  }

  return {
    of(record) {
      const { id, started, ended, retryOf } = record;
      const nodes = Object.entries(ended).map(([attempt, outcome]) => {
        if (!isFailure(record, outcome)) return undefined;
        return started[Number(attempt)]?.node ?? unstarted.get(attemptKey(id, Number(attempt)));
      });
      return [ofOriginal(retryOf), ...nodes].filter((node) => node !== undefined);
    },
    ofOriginal,
    observe(record, { attempt, node, outcome }) {
      if (attempt in record.started || !isFailure(record, outcome)) return;
      unstarted.set(attemptKey(record.id, attempt), node);
      const [oldest] = unstarted.keys();
      if (oldest !== undefined && unstarted.size > limits.unstartedAttemptsMax)
        unstarted.delete(oldest);
    },
  };
}
