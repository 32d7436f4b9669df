import { sameData } from "../../../src/core/compare.ts";
import type { TaskRecord } from "../../../src/core/record/record.ts";
import type { Votes } from "./votes.ts";

/**
 * Compares the records on all disks with the amendments that were acknowledged (I37). Each one adds
 * a label of its own. The start rules check that no attempt starts twice.
 */
export interface AmendJudge {
  stored(record: TaskRecord): string | undefined;
  acknowledged(record: TaskRecord, revision: number, label: string): string | undefined;
}

interface History {
  /** The revision by which each acknowledged label was there. */
  readonly labels: Map<string, number>;
  /** The last stored record of each revision, and the one that closed the task. */
  readonly records: Map<number | "closed", TaskRecord>;
  /** What each attempt runs. */
  readonly work: Map<number, object>;
}

const amended = ["name", "labels", "timeoutMs", "changedBy"];
/** The command `require` changes these for later attempts. */
const required = ["requires", "tags", "resources", "grownAfter"];
const mayChange = new Set([...amended, ...required]);

export function createAmendJudge(votes: Votes): AmendJudge {
  const histories = new Map<string, History>();

  /** A key can create its id again. */
  function historyOf({ id, origin, boot, seq, decided }: TaskRecord): History | undefined {
    if (votes.isForgotten(id) || decided.spec.type === "" || decided.spec.progress)
      return undefined;
    const key = `${id} ${origin} ${boot} ${seq}`;
    const history = histories.get(key) ?? {
      labels: new Map(),
      records: new Map(),
      work: new Map(),
    };
    histories.set(key, history);
    return history;
  }

  return {
    stored(record) {
      const history = historyOf(record);
      if (history === undefined) return undefined;
      const { phase, rev } = record.decided.value;
      history.records.set(phase === "CLOSED" ? "closed" : rev, record);
      return lossFault(history, record) ?? workFault(history, record);
    },
    acknowledged(record, revision, label) {
      const history = historyOf(record);
      if (history === undefined) return undefined;
      history.labels.set(label, revision);
      return [...history.records.values()].map((each) => lossFault(history, each)).find(Boolean);
    },
  };
}

function lossFault({ labels }: History, { id, decided }: TaskRecord): string | undefined {
  const { value, spec } = decided;
  for (const [label, revision] of labels) {
    const isLater = value.rev >= revision || value.phase === "CLOSED";
    if (isLater && spec.labels?.[label] === undefined) {
      return `revision ${value.rev} of ${id} has lost ${label} of revision ${revision} (I37)`;
    }
  }
  return undefined;
}

function workFault({ work }: History, { id, decided }: TaskRecord): string | undefined {
  const { value, spec } = decided;
  if (value.phase !== "CLAIMED") return undefined;
  const runs = Object.fromEntries(Object.entries(spec).filter(([key]) => !mayChange.has(key)));
  const before = work.get(value.n) ?? runs;
  work.set(value.n, runs);
  return sameData(before, runs) ? undefined : `attempt ${value.n} of ${id} has changed (I37)`;
}
