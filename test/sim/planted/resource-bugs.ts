import type { Bugs } from "./bug.ts";

/** Flaws that put a node over its capacity. */
export const resourceBugs: Bugs = {
  "create-unreserved": {
    what: "a task that is claimed with its create reserves nothing (F48)",
    changes: [
      {
        file: "src/engine/submission/create.ts",
        text: "workers.occupy(worker, id, claim.journal.reserved);",
        fault: "workers.occupy(worker, id);",
      },
    ],
  },
  "reservation-forgotten": {
    story: "restarted-full-node",
    what: "an attempt that is adopted after a restart reserves nothing (F49)",
    changes: [
      {
        file: "src/engine/recovery/recover-attempt.ts",
        text: "workers.occupy(worker, id, journal.reserved);",
        fault: "workers.occupy(worker, id);",
      },
    ],
  },
  "unrecorded-unreserved": {
    story: "restarted-full-node",
    what: "an attempt whose record is damaged reserves nothing until it is adopted (F49)",
    changes: [
      {
        file: "src/engine/recovery/recover.ts",
        text: "await reserveForUnrecorded(deps);",
        fault: "",
      },
    ],
  },
  "shares-not-summed": {
    story: "shared-gpus",
    what: "only the last share on a GPU counts (I26)",
    changes: [
      {
        file: "src/core/resources/ledger.ts",
        text: "(left[index] ?? 0) - gpuShareOf(amounts)",
        fault: "wholeGpu - gpuShareOf(amounts)",
      },
    ],
  },
  "queue-unbounded": {
    story: "claimed-ahead",
    what: "the keeper starts a queued attempt although all slots are busy (F61)",
    changes: [
      {
        file: "src/keeper/start-queue.ts",
        text: "running() >= (request.maxRunning ?? Infinity)",
        fault: "running() > (request.maxRunning ?? Infinity)",
      },
    ],
  },
  "withdrawn-kept": {
    story: "claimed-ahead",
    what: "an attempt that the keeper has dropped from its queue stays claimed (F62)",
    changes: [
      {
        file: "src/engine/dispatch/complete.ts",
        text: "withdraw();\n        return concludeVoided(deps, id, attempt);",
        fault: "withdraw();\n        return;",
      },
    ],
  },
  "starts-without-space": {
    what: "a node that is short of disk space goes on claiming tasks (I61)",
    changes: [
      {
        file: "src/engine/health/disk-gate.ts",
        text: "workers.setShortOfSpace(isShort);",
        fault: "",
      },
    ],
  },
};
