/**
 * Goal: decisions follow codes, whatever the text says, and what older releases wrote keeps its
 * meaning.
 */
import { readFileSync } from "node:fs";

import { expect, test } from "vitest";

import { endOf } from "../../../src/contract/keeper/line-fields.ts";
import { taskCauses } from "../../../src/core/causes.ts";
import { olderCause } from "../../../src/core/older-data/reason-sentences.ts";
import { packOutcome } from "../../../src/core/pack/report.ts";
import { noRetry } from "../../../src/core/spec/spec.ts";
import { causeOf, outcomeCause } from "../../../src/core/task/cause-of.ts";
import { growsMemory, outcomeOf } from "../../../src/core/task/retry.ts";
import { statedReason } from "../../../src/core/task/state.ts";
import { shownTask } from "../../support/shown.ts";

const overLimit = "Killed: out of memory (limit 100 MB).";
const underSlurm = "Slurm job 12 ended as OUT_OF_MEMORY.";
const killed = { state: "ERROR", signal: "SIGKILL" };
const group = { total: 2 };
const grows = (outcome) => growsMemory({ ...noRetry, memoryPercent: 200 }, outcome);

test("the manual lists every cause once", () => {
  const page = readFileSync(new URL("../../../docs/causes.md", import.meta.url), "utf8");
  expect([...page.matchAll(/^\| `(.+?)` \|/gm)].map(([, cause]) => cause)).toEqual(taskCauses);
});

// Releases up to 0.3.0 wrote these sentences. Never reword them here.
test.each([
  ["out-of-memory", killed, overLimit],
  ["out-of-memory", { state: "ERROR", exitCode: 137, job: { id: "12" } }, underSlurm],
  ["out-of-memory", { state: "ERROR", pack: {} }, `1 of 2 items failed: #0 (${overLimit})`],
  [
    "out-of-memory",
    { state: "ERROR", group },
    "rank 0 on rabbit failed (Killed: out of memory (limit 100 MB)): 1 failed, 1 cancelled",
  ],
  ["node-out-of-memory", killed, "Killed: out of memory."],
  [
    "node-out-of-memory",
    killed,
    "Killed: the node ran out of memory before the task reached its limit of 1 GB.",
  ],
  ["already-exists", { state: "SUCCESS" }, "skipped: /data/a exists"],
  ["given-up", { state: "LOST" }, "given up by an operator"],
  ["condition-unmet", { state: "TIMEDOUT" }, "its condition was not met within 1h (3 checks)"],
  ["approval", { state: "RUNNING", group }, "1 waiting; waiting for approval: Deploy?"],
  ["restored", { state: "PAUSED" }, "it was restored from a backup"],
  ["voters-removed", { state: "HELD" }, "its only voter was removed (badger)"],
  ["voters-removed", { state: "HELD" }, "2 of its 3 voters were removed (badger, mole)"],
  ["no-node", { state: "WAITING" }, "no live node has the driver slurm"],
  ["no-node", { state: "WAITING" }, "the driver slurm on rabbit cannot run the task: no sbatch"],
  ["overlap", { state: "tick" }, "the previous run had not ended on rabbit"],
  ["overlap", { state: "tick" }, "the previous run cannot start: no live node has tag gpu"],
])("an older release means %s with %j and %j", (cause, fields, reason) => {
  expect(olderCause({ ...fields, reason })).toBe(cause);
});

test.each(["the command exited with code 3", "the command was killed by SIGTERM"])(
  "%j, as 0.3.0 sends it, only repeats other fields",
  (reason) => expect(statedReason({ reason })).toBeNull(),
);

test.each([
  overLimit,
  underSlurm,
  `(${overLimit})`,
  "skipped: /a exists",
  "waiting for approval: ",
])("the note %j of an external worker is no cause", (reason) => {
  const failed = outcomeOf({ cause: "exited", at: 1, exitCode: 1, reason });
  expect([outcomeCause(failed), grows(failed)]).toEqual(["exit-code", false]);
  const older = (fields) => causeOf(shownTask({ reason, job: null, ...fields }));
  expect(older({ state: "ERROR", exitCode: 1 })).toBe("exit-code");
  expect(older({ state: "SUCCESS", exitCode: 0 })).toBe("completed");
});

test("a plug-in's text is no cause, even with a signal", () => {
  const outcome = outcomeOf({ cause: "exited", at: 1, signal: "SIGKILL", reason: overLimit });
  expect([outcomeCause(outcome), grows(outcome)]).toEqual(["signal", false]);
});

test.each([
  ["this keeper, in any words", { breach: "out-of-memory", reason: "Too big." }, true],
  ["an older keeper", { reason: overLimit }, true],
  ["a later keeper, about another limit", { breach: "disk-limit", reason: "Too big." }, false],
])("a kill by %s decides whether memory grows", (_who, fields, isGrown) => {
  const end = { cause: "exited", at: 1, signal: "SIGKILL", ...fields };
  const outcome = outcomeOf(endOf({ end }, "end"));
  expect(grows(outcome)).toBe(isGrown);
  expect(grows(packOutcome("..", new Map(), outcome))).toBe(isGrown);
});

test("a cause of a later release falls back to the exit code", () => {
  expect(outcomeCause({ kind: "error", at: 1, exitCode: 3, cause: "later" })).toBe("exit-code");
});
