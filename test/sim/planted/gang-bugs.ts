import type { Bugs } from "./bug.ts";

/** Flaws in starting the members of a gang. */
export const gangBugs: Bugs = {
  "barrier-skipped": {
    what: "a member starts when its own node sees that all members are claimed (F55)",
    story: "competing-gangs",
    changes: [
      {
        file: "src/engine/groups/gang-barrier.ts",
        text: 'if (verdict === "wait") return;',
        fault: `const isClaimed = (id) => replica.live(id)?.working.decided.value.phase === "CLAIMED";
          if (verdict === "wait") return void (gang.members.every(isClaimed) && resolve([]));`,
      },
    ],
  },
  "node-shared": {
    what: "a gang starts with two members on one node (F56)",
    mode: "gangs",
    changes: [
      {
        file: "src/core/gang/advance.ts",
        text: " || holders.indexOf(node) !== rank",
        fault: "",
      },
      {
        file: "src/engine/query/gangs.ts",
        text: "values.some((value) => isClaimedBy(value, options.nodeId))",
        fault: "false",
      },
    ],
  },
  "gangs-unordered": {
    what: "a gang keeps the nodes that an earlier gang needs (F57)",
    story: "competing-gangs",
    changes: [
      {
        file: "src/core/gang/lineup.ts",
        text: "if (!wantedBy.has(node)) wantedBy.set(node, gang.id);",
        fault: "",
      },
    ],
  },
  "checkpoint-dropped": {
    what: "the next try of a gang starts without the checkpoints of the last (F68)",
    story: "resumed-gang",
    changes: [
      {
        file: "src/engine/groups/retry/member-checkpoints.ts",
        text: "return { ...member, checkpoint: passedOn(checkpoint) };",
        fault: "return member;",
      },
    ],
  },
  "hopeless-gang": {
    what: "a gang reserves nodes although there are too few (F57)",
    story: "competing-gangs",
    changes: [
      {
        file: "src/core/gang/lineup.ts",
        text: "if (eligible.length < size) return",
        fault: "if (false) return",
      },
    ],
  },
};
