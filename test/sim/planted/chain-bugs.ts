import type { Bugs } from "./bug.ts";

export const chainBugs: Bugs = {
  "takeover-forgotten": {
    story: "node-off",
    what: "a shortened chain forgets its last epoch with one voter (F91)",
    changes: [
      {
        file: "src/core/record/chain.ts",
        text: "lastSingle: lastSingleVoterEpoch(old),",
        fault: "lastSingle: -1,",
      },
    ],
  },
};
