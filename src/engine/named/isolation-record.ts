import { newestGeneration } from "../../core/access/keyring.ts";
import { isIsolating, type Isolation, keepsPeopleApart } from "../../core/membership/isolation.ts";
import { type IsolationDeps, openNodes } from "../access/isolation.ts";
import type { PeerGate } from "../access/peer-gate.ts";
import type { Loop } from "../base/lifecycle.ts";
import type { EnginePorts } from "../base/ports.ts";
import { errorMessage, isCaughtUp } from "../base/session.ts";
import type { NamedIndex } from "../replica/named-index.ts";
import type { NamedRecords } from "./named-records.ts";

interface IsolationRecordDeps extends IsolationDeps {
  readonly ports: EnginePorts;
  readonly named: NamedIndex;
  readonly namedRecords: NamedRecords;
  readonly peerGate: PeerGate;
}

/** Records that people are isolated once every member has accounts. */
export interface IsolationRecord extends Loop {
  /** Whether the record has yet to follow the members' settings. */
  isDue(this: void): boolean;
  /** Makes a change that is due without delay. After a failure, the loop tries again. */
  settle(): Promise<void>;
  /** Ends isolation. Returns false if there was none. @throws TASK_UNDECIDED */
  lift(): Promise<boolean>;
}

const retryMs = 500;

export function createIsolationRecord(deps: IsolationRecordDeps): IsolationRecord {
  const { ports, session, members, named, namedRecords, peerGate } = deps;
  const stored = (): Isolation | undefined => named.get("accounts", "");
  const isDue = (): boolean => nextValue(deps, stored()) !== undefined;
  let unsubscribe: (() => void) | undefined;
  let cancel: (() => void) | undefined;

  function mayChange(): boolean {
    return isCaughtUp(session) && members.isListComplete() && isDue();
  }

  async function settle(): Promise<void> {
    try {
      if (mayChange())
        await namedRecords.update("accounts", "", (now) => nextValue(deps, now) ?? now);
      await peerGate.adopt(stored()?.epoch ?? 0);
    } catch (error) {
      ports.log.debug("could not record whether people are isolated", {
        reason: errorMessage(error),
      });
    }
  }

  function schedule(delayMs: number): void {
    if (unsubscribe === undefined || cancel !== undefined || session.isShutOut) return;
    const isBehind = (stored()?.epoch ?? 0) > session.isolationEpoch;
    if (!isBehind && !isDue()) return;
    cancel = ports.clock.after(delayMs, () => {
      void settle().then(() => {
        cancel = undefined;
        schedule(retryMs);
      });
    });
  }

  named.onChange("accounts", () => schedule(0));
  return {
    isDue,
    settle,
    async lift() {
      const { before, after } = await namedRecords.update("accounts", "", (now) => {
        const { epoch } = currentIsolation(deps, now);
        return isIsolating(epoch) ? { epoch: epoch + 1, isLifted: true } : now;
      });
      await peerGate.adopt(after?.epoch ?? 0);
      return before?.epoch !== after?.epoch;
    },
    start() {
      unsubscribe = members.onChange(() => schedule(retryMs));
      schedule(0);
    },
    stop() {
      unsubscribe?.();
      unsubscribe = undefined;
      cancel?.();
    },
  };
}

/** A node can have an epoch before it has the record, or after the record was lost. */
export function currentIsolation(
  { session: { isolationEpoch: epoch } }: Pick<IsolationDeps, "session">,
  value: Isolation = { epoch: 0 },
): Isolation {
  if (value.epoch >= epoch) return value;
  return isIsolating(epoch) ? { epoch } : { epoch, isLifted: true };
}

/** Undefined if the record needs no change. */
function nextValue(deps: IsolationRecordDeps, value: Isolation | undefined): Isolation | undefined {
  const { ports, options, members } = deps;
  const { epoch, isLifted } = currentIsolation(deps, value);
  if (!keepsPeopleApart(options)) return isLifted ? { epoch } : undefined;
  if (isIsolating(epoch) || isLifted) return undefined;
  // The list is empty until the address book has been read.
  const all = members.all();
  if (all.length === 0 || openNodes(deps).length > 0) return undefined;
  const wasNeverOpen =
    epoch === 0 && all.every(({ member }) => member.boot === 1 && keepsPeopleApart(member));
  if (wasNeverOpen) return { epoch: 1 };
  return { epoch: epoch + 1, exposedGeneration: newestGeneration(ports.keyring.read()) };
}
