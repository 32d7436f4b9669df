import type { StoreOperation } from "../../ports/store.ts";
import type { EnginePorts } from "../base/ports.ts";
import type { Session } from "../base/session.ts";
import type { Picker } from "../dispatch/picker.ts";
import type { Feed } from "../events/feed.ts";
import type { Health } from "../health/health.ts";
import type { Announce } from "../membership/membership-loop.ts";

interface LocalStatusDeps {
  readonly ports: EnginePorts;
  readonly session: Session;
  readonly announce: Announce;
  readonly feed: Feed;
  readonly health: Health;
  readonly picker: Picker;
}

/** The persistent flags that this node announces to the others. */
export interface LocalStatus {
  /** Stops or resumes taking new work. Resuming ends a drain or evacuation, and all fences. */
  cordon(isCordoned: boolean): Promise<void>;
  /** Cordons this node, which then preempts its preemptible tasks. */
  drain(): Promise<void>;
  /** Drains this node and marks it as leaving. */
  leave(): Promise<void>;
  /** Ends the first sync after joining: the node now has every record. */
  markSynced(): void;
}

type Flags = Pick<Session, "isCordoned" | "isDraining" | "isLeaving">;

export function createLocalStatus({
  ports,
  session,
  feed,
  health,
  picker,
  announce,
}: LocalStatusDeps): LocalStatus {
  async function set({ isCordoned, isDraining, isLeaving }: Flags): Promise<void> {
    await ports.store.write([
      flag("cordoned", isCordoned),
      flag("draining", isDraining),
      flag("leaving", isLeaving),
    ]);
    session.isCordoned = isCordoned;
    session.isDraining = isDraining;
    session.isLeaving = isLeaving || session.temporary !== undefined;
    if (!isCordoned) health.fences.clear();
    announce();
    picker.pick();
  }

  function endSync(): void {
    if (!session.isSyncing) return;
    session.isSyncing = false;
    feed.interrupt();
    announce();
  }

  return {
    cordon: (isCordoned) =>
      set({
        isCordoned,
        isDraining: isCordoned && session.isDraining,
        isLeaving: isCordoned && session.isLeaving,
      }),
    drain: () => set({ isCordoned: true, isDraining: true, isLeaving: session.isLeaving }),
    leave: () => set({ isCordoned: true, isDraining: true, isLeaving: true }),
    markSynced() {
      if (!session.isSyncing) return;
      // If the write fails, the node is still syncing, and the next sync calls this again.
      ports.store
        .write([flag("synced", true)])
        .then(endSync, (error: unknown) =>
          ports.log.warn("could not record that the first sync is complete", { error }),
        );
    },
  };
}

function flag(key: "synced" | "cordoned" | "draining" | "leaving", isSet: boolean): StoreOperation {
  return { kind: "put", table: "meta", key, value: isSet ? 1 : 0 };
}
