/** Goal: no rule gives a task more than its submitter, or than anyone who has changed it. */
import { array, assert, constant, constantFrom, integer, property, record } from "fast-check";
import { expect, test } from "vitest";

import { isForgettable } from "../../../../src/core/access/access-token.ts";
import { credentialText, readCredential } from "../../../../src/core/access/credential.ts";
import { changesWhatRuns } from "../../../../src/core/rights/restriction.ts";
import {
  confinedRights,
  driverWithin,
  isWithin,
  narrowed,
  storedLimits,
  submitterRights,
} from "../../../../src/core/rights/rights.ts";

const student = { token: "s", name: "student", scope: "submit", own: true, maxPriority: 0 };
const tutor = { token: "t", name: "tutor", scope: "submit", maxPriority: 5 };
const kiosk = { token: "k", name: "kiosk", scope: "submit", types: ["a", "b"] };
const root = { name: "local", scope: "admin" };

test.each([
  ["nobody has limits", undefined, undefined, undefined],
  ["an admin changes limited work", student, undefined, student],
  ["a limited token changes an admin's work", undefined, tutor, tutor],
  ["both have limits", student, tutor, { ...student, token: "t", name: "tutor" }],
  ["a restricted token changes limited work", tutor, kiosk, { ...tutor, types: kiosk.types }],
  ["both have types", { ...kiosk, types: ["b", "c"] }, kiosk, { ...kiosk, types: ["b"] }],
])("rights after a change: %s", (_case, before, caller, expected) => {
  expect(narrowed(before, caller)).toEqual(expected);
});

test("a change never widens rights", async () => {
  const rights = record(
    {
      name: constant("x"),
      scope: constantFrom("submit", "admin"),
      own: constant(true),
      maxPriority: integer({ min: -2, max: 2 }),
      types: array(constantFrom("a", "b", "c")),
    },
    { requiredKeys: ["name", "scope"] },
  );
  await assert(
    property(rights, rights, (before, caller) => {
      const after = narrowed(before, caller);
      for (const bound of [before, caller]) {
        expect(isWithin(after, bound)).toBe(true);
        if (bound.types) expect(bound.types).toEqual(expect.arrayContaining(after.types));
      }
    }),
  );
});

test.each([
  [student, student, true],
  [student, tutor, true],
  [tutor, student, false],
  [{ ...student, maxPriority: 1 }, student, false],
  [{ ...student, scope: "admin" }, student, false],
  [undefined, tutor, false],
])("the credential of a task with %o is within %o: %s", (task, caller, expected) => {
  expect(isWithin(task, caller)).toBe(expected);
});

test.each([
  ["a student", "student", student, student, student],
  ["a tutor", "tutor", tutor, tutor, { ...tutor, own: true }],
  ["an admin", "root", root, undefined, { name: "local", scope: "submit", own: true }],
  ["a restricted token", "kiosk", kiosk, undefined, undefined],
  ["the retry of a hook", "hook push", root, undefined, undefined],
  ["a node", undefined, undefined, undefined, undefined],
])("the credential of %s, without and with task_user", (_case, owner, rights, open, confined) => {
  expect(storedLimits({ rights })).toEqual(open);
  expect(confinedRights({ owner }, rights)).toEqual(confined);
});

test("a task without stored rights has those of the token that had its name", () => {
  const named = [20, 10].map((createdAt) => ({ id: `${createdAt}`, name: "ci", createdAt }));
  expect([5, 15, 25].map((at) => submitterRights("ci", at, named).token)).toEqual([
    "10",
    "10",
    "20",
  ]);
  expect(submitterRights("local", 0, [])).toEqual(root);
  expect(submitterRights("hook push", 0, [])).toBeUndefined();
});

test.each([
  [student, "crontab", "local"],
  [tutor, "crontab", "local"],
  [student, "slurm", "slurm"],
  [kiosk, "crontab", "crontab"],
  [undefined, "crontab", "crontab"],
])("with %o, the driver %s becomes %s", (rights, driver, expected) => {
  expect(driverWithin(rights, driver)).toBe(expected);
});

test.each([
  [["name", "priority", "notify"], false],
  [["name", "environment"], true],
  [["files"], true],
  [["driver"], true],
])("an edit of %s changes what runs: %s", (fields, expected) => {
  expect(changesWhatRuns(fields)).toBe(expected);
});

test("the revocation of a limited token is never forgotten", () => {
  const expired = { ...student, expiresAt: 0 };
  expect(isForgettable({ ...expired, revoked: false }, 1e12)).toBe(true);
  expect(isForgettable({ ...expired, revoked: true }, 1e12)).toBe(false);
});

test.each(["task", "submitter"])("a credential of the kind %s is read back", (kind) => {
  const id = "00000001-0000-8000-8000-000000000000";
  const credential = { kind, id, attempt: 2, secret: "a".repeat(64) };
  expect(readCredential(credentialText(credential))).toEqual(credential);
});
