import { hash } from "node:crypto";

import type { RunRequest } from "../../../src/ports/runner.ts";
import type { Machine } from "../host/machine.ts";
import type { DataWatch } from "../host/sim-data.ts";
import type { Judge } from "../judge/judge.ts";
import type { Trace } from "../trace.ts";
import { damage, isWhole } from "./content.ts";

/** Tells the judge, and the trace, what happens to the trees of a machine. */
export function dataWatchOf(judge: Judge, trace: Trace, machine: () => Machine): DataWatch {
  function count(what: string, tree: string): void {
    trace.count(machine().name, what, () => tree);
  }

  function hold(verb: string, tree: string, fault: string | undefined): void {
    judge.hold(`${machine().name} ${verb} ${tree}`, () => fault);
  }

  return {
    writes(tree, offset, others) {
      if (offset > 0) count("data file resumed", tree);
      if (others > 0) hold("writes", tree, judge.data.writesTwice(machine(), tree));
    },
    finished(tree) {
      count("tree finished", tree);
      hold("finishes", tree, judge.data.finished(machine(), tree));
    },
    damageFound(tree) {
      count("damage found", tree);
      judge.data.damageFound(machine(), tree);
    },
    deletes(tree) {
      const isNeeded = judge.data.existing().some((each) => each.tree === tree);
      const isSpare = isNeeded && isWhole(machine().data(), tree);
      count(isSpare ? "spare copy dropped" : "tree deleted", tree);
      hold("deletes", tree, judge.data.deletes(machine(), tree));
    },
    unsyncedFileLost: (tree) => count("unsynced data file lost", tree),
  };
}

/** A command with `DAMAGES` changes its first data set, at its `start` or at its `end`. */
export function damageIfDue(
  judge: Judge,
  trace: Trace,
  machine: Machine,
  { id, attempt, environment }: RunRequest,
  moment: "start" | "end",
): void {
  if (environment["DAMAGES"] !== moment) return;
  const tree = machine.disk().get("task", id)?.decided.spec.data?.[0]?.tree;
  if (tree === undefined) return;
  const [luck = 0] = hash("sha256", `${id}/${attempt}`, "buffer");
  for (const changed of damage(machine.data(), tree, luck)) {
    trace.count(machine.name, "task damages its copy", () => changed);
    judge.data.damaged(machine, changed);
  }
}
