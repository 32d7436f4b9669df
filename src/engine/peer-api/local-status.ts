import type { EnginePorts } from "../base/ports.ts";
import type { Session } from "../base/session.ts";
import type { Picker } from "../dispatch/picker.ts";
import type { Feed } from "../events/feed.ts";
import type { Announce } from "../membership/membership-loop.ts";

interface LocalStatusDeps {
  readonly ports: EnginePorts;
  readonly session: Session;
  readonly announce: Announce;
  readonly feed: Feed;
  readonly picker: Picker;
}

/** The two persistent flags that this node announces to the others. */
export interface LocalStatus {
  /** Stops or resumes taking new work. The setting survives a restart. */
  cordon(isCordoned: boolean): Promise<void>;
  /** Ends the first sync after joining: the node now has every record. */
  markSynced(): void;
}

export function createLocalStatus({
  ports,
  session,
  feed,
  picker,
  announce,
}: LocalStatusDeps): LocalStatus {
  const store = (key: "synced" | "cordoned", value: number): Promise<void> =>
    ports.store.write([{ kind: "put", table: "meta", key, value }]);

  return {
    async cordon(isCordoned) {
      await store("cordoned", isCordoned ? 1 : 0);
      session.isCordoned = isCordoned;
      announce();
      picker.pick();
    },
    markSynced() {
      if (!session.isSyncing) return;
      session.isSyncing = false;
      feed.interrupt();
      announce();
      store("synced", 1).catch((error: unknown) =>
        ports.log.warn("could not record that the first sync is complete", { error }),
      );
    },
  };
}
