import type { Bugs } from "./bug.ts";

/** Flaws in batched broadcasts, and in how a slow node treats its peers. */
export const loadBugs: Bugs = {
  "follower-batched": {
    story: "bystanders",
    what: "a node on which a client waits gets only the batches (F75)",
    changes: [
      {
        file: "src/engine/replication/publisher.ts",
        text: "[...nodes, ...state.followers]",
        fault: "nodes",
      },
    ],
  },
  "batch-dies": {
    story: "bystanders",
    what: "no node repeats the changes that a lost peer held for its batch (F76)",
    changes: [
      {
        file: "src/engine/peer-api/cluster.ts",
        text: "broadcast.onDisconnected(peer);",
        fault: "",
      },
    ],
  },
  "lag-ignored": {
    story: "starved",
    what: "a node blames its own delays on its peers (F77)",
    changes: [
      {
        file: "src/core/peer/lag.ts",
        text: "clock.lagMs?.() ?? 0",
        fault: "0",
      },
    ],
  },
};
