import type { Bugs } from "./bug.ts";

/** Flaws in keeping nodes without accounts out. */
export const isolationBugs: Bugs = {
  "open-node-trusted": {
    what: "an isolated node shares records with any peer, and relies on an open one to exit (F86)",
    story: "open-behind-partition",
    changes: [
      {
        file: "src/engine/access/peer-gate.ts",
        text: "(epochs.get(peer) ?? 0) >= deps.session.isolationEpoch",
        fault: "true",
      },
      {
        file: "src/engine/access/peer-gate.ts",
        text: "if (deps.session.isShutOut) return false;",
        fault: "",
      },
    ],
  },
  "open-node-restarts": {
    what: "a node that has the tasks of people restarts without accounts (F87)",
    story: "open-behind-partition",
    changes: [
      {
        file: "src/engine/access/isolation.ts",
        text: "!isIsolating(epoch) || keepsPeopleApart(node)",
        fault: "true",
      },
    ],
  },
};
