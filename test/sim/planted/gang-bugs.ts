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
        text: "standing.nodes.filter((node) => !holders.includes(node))",
        fault: "standing.nodes",
      },
    ],
  },
  "gang-stalls": {
    what: "a gang keeps its claims although no node takes its other members (F57)",
    story: "crossed-gangs",
    changes: [{ file: "src/core/gang/advance.ts", text: " && !isStalled", fault: "" }],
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
};
