import type { Bugs } from "./bug.ts";

/** Flaws in running arrays, workflows and dependents. */
export const groupBugs: Bugs = {
  "any-need": {
    what: "a step starts when one of the steps that it needs has ended (F44)",
    mode: "groups",
    changes: [
      {
        file: "src/core/group/advance.ts",
        text: "if (isUnfinished(code)) return pending;",
        fault: "if (step.needs.every((each) => isUnfinished(steps[each]))) return pending;",
      },
    ],
  },
  "skipped-early": {
    what: "a step is skipped as soon as one of its needs has failed (F63)",
    mode: "groups",
    changes: [
      {
        file: "src/core/group/advance.ts",
        text: "const { steps, tallies } = progress;",
        fault: `const { steps, tallies } = progress;
          const isWhole = step.condition === "success" && step.follows === undefined;
          if (isWhole && step.needs.some((need) => isBad(steps[need]))) return stranded;`,
      },
    ],
  },
  "halt-by-view": {
    what: "the limit of failures cancels the members that its node sees waiting (F64)",
    story: "halted-sweeps",
    changes: [
      {
        file: "src/core/register/commands.ts",
        text: "if (command.isOnlyBeforeStart && hasStarted) return false;",
        fault: "",
      },
    ],
  },
  "kept-forgotten": {
    what: "a retry keeps only the items that succeeded in the last round (F73)",
    story: "packed-sweeps",
    changes: [
      {
        file: "src/core/group/pack-tally.ts",
        text: "return successCodes.includes(code);",
        fault: "return code === succeeded;",
      },
    ],
  },
  "counted-by-pack": {
    what: "all items of a pack are counted with the pack's own end (F74)",
    story: "packed-sweeps",
    changes: [
      {
        file: "src/core/group/pack-tally.ts",
        text: "pack ? decodeCodes(pack.items) : ",
        fault: "",
      },
    ],
  },
  "repeats-first": {
    what: "a pack starts with the items that have failed before (F78)",
    story: "packed-sweeps",
    changes: [
      {
        file: "src/engine/groups/packs/start-hook.ts",
        text: "later?.includes(position + offset)",
        fault: "false",
      },
    ],
  },
  "repeats-counted": {
    what: "an item that fails again stops the packs after its own (F78)",
    story: "packed-sweeps",
    changes: [
      { file: "src/core/group/pack-tally.ts", text: " - (packs?.repeated ?? 0)", fault: "" },
    ],
  },
  "packs-overlap": {
    what: "a pack begins at the last item of the pack before it (I39)",
    mode: "groups",
    changes: [
      {
        file: "src/engine/groups/packs/start-hook.ts",
        text: "items.indexAt(position + offset)",
        fault: "items.indexAt(Math.max(0, position - 1) + offset)",
      },
    ],
  },
  "members-stranded": {
    what: "a recovery takes over groups, but not their members (F66)",
    mode: "disasters",
    changes: [
      {
        file: "src/engine/groups/task-takeover.ts",
        text: "const stranded = records.filter((record) => isStranded(members, record))",
        fault:
          "const stranded = records.filter((one) => isStranded(members, one) && !one.decided.spec.member)",
      },
    ],
  },
  "run-unpermitted": {
    what: "a run returns its permit when it begins (F65)",
    story: "crowded-runs",
    changes: [
      {
        file: "src/core/pool/step.ts",
        text: 'if (hasBegun) return value.phase === "CLOSED" ? "spent" : "started";',
        fault: "",
      },
    ],
  },
  "any-dependency": {
    what: "a dependent is released when one of its dependencies has ended (F44)",
    mode: "groups",
    changes: [
      {
        file: "src/core/spec/dependency.ts",
        text: "return after.filter(({ ended }) => ended === undefined);",
        fault: "return after.some(({ ended }) => ended !== undefined) ? [] : [...after];",
      },
    ],
  },
  "members-undelivered": {
    what: "only the node that decided an outbox creates its members (F45)",
    story: "lost-after-launch",
    changes: [
      {
        file: "src/engine/groups/advancer.ts",
        text: "if (outbox === undefined || memory.delivered === keyOf(outbox)) return true;",
        fault: `if (outbox === undefined || memory.delivered === keyOf(outbox)) return true;
          if (outbox.origin !== deps.options.nodeId) return true;
          if (outbox.boot !== deps.session.boot) return true;`,
      },
    ],
  },
  "retry-without-place": {
    what: "a member's next attempt starts without a place in its array (F46)",
    story: "crowded-retries",
    changes: [
      {
        file: "src/core/task/restraint.ts",
        text: "const tries = spec.member.isLimited ? (value.ended ?? 0) : 0;",
        fault: "const tries = 0;",
      },
    ],
  },
  "members-incomplete": {
    what: "a retry acts on the successful members that its node happens to have (F47)",
    story: "retried-with-gap",
    changes: [
      {
        file: "src/engine/groups/member-rows.ts",
        text: "if (missing <= 0) return rows;",
        fault: "if (true) return rows;",
      },
    ],
  },
  "stall-unexplained": {
    what: "a task that waits for an unreadable record does not say so",
    story: "damaged-dependency",
    changes: [
      {
        file: "src/engine/groups/driver.ts",
        text: "if (isTemporary(error)) deps.stalls.note(task, causeOf(error));",
        fault: "",
      },
    ],
  },
};
