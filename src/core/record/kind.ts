import type { TaskRecord } from "./record.ts";

/**
 * Not every replicated record is a task. `unknown` is a kind from a later version: it is stored and
 * replicated, and otherwise left to the nodes that understand it.
 */
export type RecordKind = "task" | "key-space" | "named" | "unknown";

/** Which parts of the engine act on a kind of record. */
export interface KindTraits {
  /** It appears in task listings and counts. */
  readonly isListed: boolean;
  /** Workers claim and run it. */
  readonly isDispatched: boolean;
  /** Its changes appear in the event stream. */
  readonly emitsEvents: boolean;
  /** Failover replaces its lost voters and its lost owner. */
  readonly failsOver: boolean;
  /** Its only voter hands it to another node at every shutdown, not only after a drain. */
  readonly isHandedOff: boolean;
}

const ignored: KindTraits = {
  isListed: false,
  isDispatched: false,
  emitsEvents: false,
  failsOver: false,
  isHandedOff: false,
};

const traits: Readonly<Record<RecordKind, KindTraits>> = {
  task: {
    isListed: true,
    isDispatched: true,
    emitsEvents: true,
    failsOver: true,
    isHandedOff: true,
  },
  // The key space changes voters by its own protocol, which seals the old ones first.
  "key-space": ignored,
  named: { ...ignored, failsOver: true },
  unknown: ignored,
};

/** The `spec.type` of every record that is not a task. No task type file can have this name. */
export const noType = "";

type Identity = Pick<TaskRecord, "decided" | "seq">;

export function recordKindOf({ decided, seq }: Identity): RecordKind {
  if (decided.spec.type !== noType) return "task";
  if (decided.spec.named !== undefined) return "named";
  // Every other record is numbered from 1.
  return seq === 0 ? "key-space" : "unknown";
}

export function traitsOf(record: Identity): KindTraits {
  return traits[recordKindOf(record)];
}

/** Whether a channel or an allocation submitted the task. No token's name has a space. */
export function isNodeSubmitter(submittedBy: string): boolean {
  return /^(?:channel|allocation) /.test(submittedBy);
}

/** Whether Blanket made the task by itself. A cleanup stays so when a user repeats it. */
export function isAutomatic({ decided: { spec }, retryOf }: TaskRecord): boolean {
  const isTick = spec.schedule !== undefined && !spec.isManualRun && retryOf === undefined;
  return isTick || spec.cleanupOf !== undefined || isNodeSubmitter(spec.submittedBy);
}
