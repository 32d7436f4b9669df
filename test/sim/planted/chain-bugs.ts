import type { Bugs } from "./bug.ts";

export const chainBugs: Bugs = {
  "shortened-too-soon": {
    story: "older-node-off",
    what: "a chain is shortened while a member that cannot read it is off (F90)",
    changes: [
      {
        file: "src/engine/membership/feature-gate.ts",
        text: "member.temporary === undefined || members.isAlive(member.id)",
        fault: "members.isAlive(member.id)",
      },
    ],
  },
  "takeover-forgotten": {
    story: "older-node-off",
    what: "a shortened chain forgets its last epoch with one voter (F91)",
    changes: [
      {
        file: "src/core/task/chain.ts",
        text: "lastSingle: lastSingleVoterEpoch(old),",
        fault: "lastSingle: -1,",
      },
    ],
  },
};
