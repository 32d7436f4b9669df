/**
 * Goal: the records and journal entries of every release keep their meaning.
 * Method: the store's decoder reads the bytes that write-fixtures.ts took from each release.
 */
import { readFileSync } from "node:fs";

import { expect, test } from "vitest";

import { recordIn } from "../../../../src/adapters/store-level/stored-record.ts";
import { parseCrontab } from "../../../../src/calendar/crontab.ts";
import { nameEntries } from "../../../../src/cli/crontab/name-entries.ts";
import { namesOf } from "../../../../src/core/access/owner.ts";
import { valueIn } from "../../../../src/core/named/named.ts";
import { olderCause } from "../../../../src/core/older-data/reason-sentences.ts";
import { scheduleOwner } from "../../../../src/core/older-data/schedule-creator.ts";
import { journaledCharge } from "../../../../src/core/older-data/uncharged-attempt.ts";
import { keptCheckpoint } from "../../../../src/core/older-data/unkept-checkpoint.ts";
import { hasPinnedPlan } from "../../../../src/core/older-data/unpinned-run.ts";
import { withRightsOf } from "../../../../src/core/rights/rights.ts";
import { importedCommand } from "../../../../src/core/schedule/imported.ts";
import { toDefinitionView } from "../../../../src/core/schedule/view.ts";
import { isOfBoot } from "../../../../src/core/store/journal.ts";
import { outcomeCause } from "../../../../src/core/task/cause-of.ts";

const prefixes = { task: "task!", journal: "jrnl!" } as const;

function rowsOf(release: string, table: keyof typeof prefixes) {
  const text = readFileSync(new URL(`fixtures/store-${release}.txt`, import.meta.url), "utf8");
  const lines = text.split("\n").filter((line) => line.startsWith(prefixes[table]));
  return lines.map((line) => {
    const [key, bytes] = line.slice(prefixes[table].length).split(" ");
    const found = recordIn(table, key, Buffer.from(bytes, "base64"));
    if (found.kind === "damaged") throw new Error(`${key} of ${release}: ${found.why}`);
    return found.value;
  });
}

function recordOf(release: string, fits: (spec) => unknown) {
  const record = rowsOf(release, "task").find(({ decided }) => fits(decided.spec));
  if (record === undefined) throw new Error(`The fixture of ${release} has no such record.`);
  return record;
}

const keyed = (release: string, key: string) => recordOf(release, (spec) => spec.key === key);

function scheduleOf(release: string, prefix: string) {
  const record = recordOf(release, ({ named }) => named?.name.startsWith(prefix));
  return { name: record.decided.spec.named.name, ...valueIn(record, "schedule") };
}

test.each([
  ["out-of-memory", ({ key }) => key === "hog"],
  ["already-exists", ({ member }) => member?.step === "made"],
  ["condition-unmet", ({ member }) => member?.step === "never"],
])("a sentence of 0.3.0 has the cause %s", (cause, fits) => {
  const { outcome } = recordOf("0.3.0", fits).decided.value;
  expect(outcome).not.toHaveProperty("cause");
  expect(outcomeCause(outcome)).toBe(cause);
});

test("a tick that 0.3.0 skipped has the cause overlap", () => {
  const [tick] = scheduleOf("0.3.0", "slow").skipped;
  expect(tick).not.toHaveProperty("cause");
  expect(olderCause({ state: "tick", reason: tick.reason })).toBe("overlap");
});

test.each(["0.1.0", "0.2.0"])("a local task of %s belongs to every Unix user", (release) => {
  const { owner, submittedBy } = keyed(release, "running").decided.spec;
  expect(owner).toBeUndefined();
  expect(namesOf({ owner: "ada", isLocal: true })).toContain(submittedBy);
  expect(namesOf({ owner: "ada" })).not.toContain(submittedBy);
});

test("a schedule of 0.2.0 belongs to whoever changed it last", () => {
  const schedule = scheduleOf("0.2.0", "yearly");
  expect(schedule).not.toHaveProperty("owner");
  expect(scheduleOwner(schedule)).toBe("local");
});

test("a job that 0.2.0 imported has the command of its line", () => {
  const { task } = scheduleOf("0.2.0", "cron-").definition;
  expect(task.environment.DEFAULT_COMMAND).toContain("trap wait EXIT; ");
  expect(importedCommand(task)).toBe("sleep 1 &");
});

test("an import of the same line from a pipe finds that job", () => {
  const { name, definition } = scheduleOf("0.2.0", "cron-");
  const existing = { name, source: null, ...toDefinitionView(definition) };
  const { entries } = parseCrontab("@yearly sleep 1 &\n", "user");
  const options = { node: "rabbit", origin: "stdin", timezone: "UTC" };
  expect(nameEntries(entries, [existing], options).named).toMatchObject([{ name }]);
});

test.each([
  ["0.2.0", false],
  ["0.5.0", true],
])("a workflow run of %s has a pinned plan: %s", (release, isPinned) => {
  const { spec } = keyed(release, "workflow").decided;
  expect(spec.workflow.steps).toBe(1);
  expect(hasPinnedPlan(spec)).toBe(isPinned);
});

test.each([
  ["beside-0.3.0", false],
  ["alone", true],
])("a member of the array %j inherits what 0.5.0 gave it", (key, isInherited) => {
  const { id, decided } = keyed("0.5.0", key);
  expect(decided.spec).toMatchObject({ rights: { own: true }, timeoutMsMax: 3_600_000 });
  const stored = recordOf("0.5.0", ({ member }) => member?.group === id).decided.spec;
  const { rights, timeoutMsMax, ...bare } = stored;
  expect([rights !== undefined, timeoutMsMax !== undefined]).toEqual([isInherited, isInherited]);
  expect(withRightsOf(decided.spec, bare)).toEqual(stored);
});

test.each([
  ["0.2.0", false],
  ["0.5.0", true],
])("the checkpoint of an ended task of %s still has its files: %s", (release, isKept) => {
  const { checkpoint } = keyed(release, "checkpoint");
  expect(checkpoint).toHaveProperty("tree");
  expect(keptCheckpoint(checkpoint)).toBe(isKept ? checkpoint : undefined);
});

test.each(["0.1.0", "0.2.0", "0.3.0", "0.5.0"])("an attempt of %s is of its boot", (release) => {
  const [entry] = rowsOf(release, "journal");
  const [bootId] = /^[\da-f-]{36}/.exec(entry.kernelBootId);
  expect(isOfBoot(entry, bootId)).toBe(true);
  expect(isOfBoot(entry, "another")).toBe(false);
});

test("an attempt is charged from its task only if its entry has no charge", () => {
  const ofTask = { node: "otter", owner: "ada", cpus: 2, gpus: 0 };
  const chargeIn = (release: string) =>
    journaledCharge(rowsOf(release, "journal")[0], () => ofTask);
  expect(chargeIn("0.3.0")).toBe(ofTask);
  expect(chargeIn("0.5.0")).toMatchObject({ cpus: 1, gpus: 0 });
});
