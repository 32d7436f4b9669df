import type { Bugs } from "./bug.ts";

const spare = "src/engine/data-sets/spare-copies.ts";
const fetcher = "src/engine/data-trees/fetcher.ts";

function flaw(what: string, file: string, text: string, fault: string): Bugs[string] {
  return { what, mode: "data", changes: [{ file, text, fault }] };
}

/** Flaws in how data sets are kept, fetched and given to tasks. */
export const dataBugs: Bugs = {
  "keeper-drops-copy": {
    what: "a keeper that is short of space drops its copy, and asks nobody (I70)",
    story: "cramped-keepers",
    changes: [
      { file: spare, text: "!keepers.includes(deps.options.nodeId));", fault: "true);" },
      { file: spare, text: "if (!isKept) return false;", fault: "" },
    ],
  },
  "put-unconfirmed": flaw(
    "a put succeeds while the second keeper is still fetching (I70)",
    "src/engine/data-sets/keeper-search.ts",
    `response?.state === "whole" ?`,
    "response ?",
  ),
  "keeper-not-replaced": flaw(
    "a version that has lost a keeper gets no new one (I70)",
    "src/engine/data-sets/keeping.ts",
    "return replaceKeepers(deps, version, isCurrent).then(() => againInMs);",
    "return undefined;",
  ),
  "twins-unlinked": flaw(
    "of the files with equal content, a tree gets only the first (I71)",
    "src/engine/data-trees/intake.ts",
    "if (index === leader) continue;",
    "continue;",
  ),
  "number-reused": flaw(
    "a name whose versions were all removed counts from 1 again (I71)",
    "src/engine/data-sets/remove.ts",
    "{ last: current.last }",
    "{ last: 0 }",
  ),
  "oldest-version-taken": flaw(
    "a submission without a version gets the oldest (I71)",
    "src/engine/replica/data-index.ts",
    "versionsOf(reference.name)[0]",
    "versionsOf(reference.name).at(-1)",
  ),
  "damage-unchecked": flaw(
    "nobody looks at a tree after a task has read it (I71)",
    "src/engine/data-sets/upkeep.ts",
    "uses.flatMap((use) => use.tree ?? [])",
    "[]",
  ),
  "claimed-without-data": flaw(
    "a node claims a task whose data it lacks (I72)",
    "src/engine/health/absent-data.ts",
    "spec.data !== undefined && absentData(deps, spec, node).length > 0",
    "false",
  ),
  "readers-forgotten": {
    what: "after a restart, a node does not know which data its waiting tasks need (I72)",
    story: "restarted-reader",
    changes: [
      {
        file: "src/engine/recovery/recover.ts",
        text: "deps.dataIndex.putTask(record);",
        fault: "",
      },
    ],
  },
  "fetched-twice": flaw(
    "each request for a tree begins another transfer (I72)",
    fetcher,
    "jobs.get(order.tree) ?? begin(order)",
    "begin(order)",
  ),
};
