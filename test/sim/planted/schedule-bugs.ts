import type { Bugs } from "./bug.ts";

const advance = "src/engine/schedules/advance.ts";
const restarts = "src/engine/schedules/restarts.ts";

/** Flaws in deciding the ticks of schedules. */
export const scheduleBugs: Bugs = {
  "tick-beside-edit": {
    what: "a tick that loses the race against an edit is applied anyway (F10)",
    story: "edited-at-tick",
    changes: [
      {
        file: advance,
        text: 'if (result.kind !== "decided") return false;',
        fault: `if (result.kind !== "decided") return false;
          if (!result.applied && valueIn(result.record, "schedule")?.updatedBy !== next.updatedBy) {
            await namedRecords.propose(result.record, "schedule", next, now);
          }`,
      },
    ],
  },
  "restart-on-silence": {
    what: "an @always run on a lost node counts as ended (F69)",
    story: "always-on-lost-node",
    changes: [
      {
        file: restarts,
        text: "return row.record?.forced ? 0 : undefined;",
        fault: `const owner = row.record?.decided.value.owner;
          return owner && !deps.members.isAlive(owner) ? 0 : undefined;`,
      },
      { file: restarts, text: "runHistory.unended(name)", fault: "[]" },
    ],
  },
  "overlap-on-silence": {
    what: "a run on a lost node does not count for the overlap policy (F107)",
    story: "run-on-lost-node",
    changes: [
      {
        file: "src/engine/schedules/overlap.ts",
        text: "if (members.isRetired(owner)) return 0;",
        fault: "return 0;",
      },
    ],
  },
  "overlap-without-quorum": {
    what: "a run whose voters are away does not count for the overlap policy (F108)",
    mode: "schedules",
    changes: [
      {
        file: "src/engine/schedules/overlap.ts",
        text: "if (awayVoters(deps, task).length > 0) return Infinity;",
        fault: 'if (value.phase === "OPEN" && awayVoters(deps, task).length > 0) return 0;',
      },
    ],
  },
  "manual-run-overlaps": {
    what: "a manual run ignores the overlap policy (F107)",
    story: "run-on-lost-node",
    changes: [
      {
        file: "src/engine/schedules/manual-run.ts",
        text: "await requireIdle(deps, name, before);",
        fault: "",
      },
    ],
  },
  "retry-overlaps": {
    what: "the retry of a run ignores the overlap policy (F107)",
    story: "retry-beside-run",
    changes: [
      {
        file: "src/engine/schedules/manual-run.ts",
        text: "isRival(definition, run, other)",
        fault: "false",
      },
    ],
  },
  "alarm-once": {
    what: "a channel that has had one alarm about a schedule gets no other (F67)",
    story: "stopped-twice",
    changes: [
      {
        file: "src/core/notify/alarms.ts",
        text: "alarm.workedAt > receipt.since ||",
        fault: "",
      },
    ],
  },
  "cursor-as-instant": {
    what: "the cursor is an instant instead of a nominal time (F12)",
    story: "disputed-zone",
    changes: [
      {
        file: "src/calendar/zone.ts",
        text: "const wall = instant + zone.offsetAt(instant);",
        fault: "const wall = instant;",
      },
      {
        file: "src/calendar/zone.ts",
        text: "if (before === after) return wall - before;",
        fault: "if (before === after) return wall;",
      },
    ],
  },
  "skip-ungated": {
    what: "one node's clock is enough to skip a tick (F38)",
    story: "fast-majority",
    changes: [
      {
        file: advance,
        text: '"schedule", next, now);',
        fault: '"schedule", next, next.outbox && now);',
      },
    ],
  },
  "slower-clock-wins": {
    what: "of two clocks that disagree, a schedule follows the earlier one (F92)",
    story: "slow-neighbour",
    changes: [
      {
        file: "src/core/membership/clocks.ts",
        text: "2 * agreeing.length > offsetsMs.length",
        fault: "2 * agreeing.length >= offsetsMs.length",
      },
    ],
  },
  "change-by-own-clock": {
    what: "a new schedule begins at the time of the node that was asked (F93)",
    story: "slow-neighbour",
    changes: [
      {
        file: "src/engine/schedules/schedule-clock.ts",
        text: "keySpace.voters()?.voters ?? []",
        fault: "[]",
      },
    ],
  },
  "outbox-evicts": {
    what: "the next change replaces an outbox whose runs do not exist yet (F38)",
    story: "lost-after-tick",
    changes: [
      { file: advance, text: "if (!(await delivery.deliver(record))) return false;", fault: "" },
      {
        file: advance,
        text: "if (outbox !== undefined && !delivery.hasArrived(outbox)) return 0;",
        fault: "",
      },
    ],
  },
};
