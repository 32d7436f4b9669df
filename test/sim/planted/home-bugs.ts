import type { Bugs } from "./bug.ts";

/** Flaws that make work depend on a machine that is often off. */
export const homeBugs: Bugs = {
  "sleeper-votes": {
    what: "a machine that sleeps is a voter like any other (F95)",
    changes: [
      {
        file: "src/engine/membership/voter-choice.ts",
        text: " || view.sleeps(id);",
        fault: ";",
      },
    ],
  },
  "sleeper-keeps-task": {
    story: "server-with-desktops",
    what: "a machine that sleeps acknowledges a task before it has handed it over (F96)",
    changes: [
      {
        file: "src/engine/submission/create.ts",
        text: "session.isLeaving || members.sleeps(options.nodeId)",
        fault: "session.isLeaving",
      },
    ],
  },
  "wakes-without-pause": {
    story: "deaf-desktop",
    what: "a machine that does not answer is woken again at once (F106)",
    changes: [
      {
        file: "src/core/membership/wake.ts",
        text: "until: now + backoffMs(pauseMs, wake.failures),",
        fault: "until: now,",
      },
    ],
  },
  "handoff-permanent": {
    story: "restarted-server",
    what: "a node that returns does not get its votes back (F97)",
    changes: [
      {
        file: "src/engine/replication/home-voter.ts",
        text: "const home = homeOf(deps, record);",
        fault: "const home = undefined;",
      },
    ],
  },
};
