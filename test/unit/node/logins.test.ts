/** A link's user has lost their rights only if the directory of users says so. */
import { expect, test } from "vitest";

import { createLogins } from "../../../src/node/local/logins.ts";
import { createManualClock } from "../../doubles/manual-clock.ts";

const pat = { name: "pat", userId: 70_001 };
const groups = { admins: 10, lab: 20 };
const admin = { scope: "admin" };
const person = { scope: "submit", account: "pat" };
const member = (...groupIds: number[]) => ({ findAccount: async () => ({ ...pat, groupIds }) });
const absent = { findAccount: async () => undefined };
const noGroups = { findGroupId: async () => undefined };

function standingOf(rights, lookups, { user = {}, config = {} } = {}) {
  const directory = { findGroupId: async (name) => groups[name], isInFile: async () => true };
  return createLogins(
    createManualClock(),
    { localAccess: "owner", localGroup: "admins", accounts: ["@lab"], ...config },
    { nodeUserId: 1_000, taskUser: undefined },
    { ...directory, ...lookups },
  ).standingOf({ ...pat, ...user }, rights);
}

test.each([
  ["an admin", admin, member(10), "holds"],
  ["a former admin", admin, member(20), "lost"],
  ["a person", person, member(20), "holds"],
  ["a person who has left", person, member(), "lost"],
  ["an admin whose account has left", { ...admin, account: "pat" }, member(10), "lost"],
  ["a reused id", admin, { findAccount: async () => ({ name: "eve", groupIds: [10] }) }, "lost"],
  ["a lookup that fails", admin, { findAccount: () => Promise.reject(new Error("x")) }, "unknown"],
  ["a late group", person, { ...member(), ...noGroups }, "unknown"],
  ["a late user in a local group", admin, absent, "unknown"],
  ["a late user and group", admin, { ...absent, ...noGroups }, "unknown"],
  ["a user whom the directory lacks", admin, { ...absent, isInFile: async () => false }, "lost"],
])("%s", async (_name, rights, lookups, standing) => {
  expect(await standingOf(rights, lookups)).toBe(standing);
});

test("a user who was deleted from /etc/passwd has lost their rights", async () => {
  expect(await standingOf(admin, absent, { user: { isInPasswd: true } })).toBe("lost");
});

test("one wrong answer is not enough", async () => {
  const answers = [[], [10]];
  const findAccount = async () => ({ ...pat, groupIds: answers.shift() });
  expect(await standingOf(admin, { findAccount })).toBe("holds");
});

test.each([
  ["all", {}, "holds"],
  ["owner", {}, "lost"],
  ["owner", { userId: 1_000 }, "holds"],
  ["owner", { hasLocalToken: true }, "holds"],
  ["token", {}, "lost"],
  ["token", { userId: 0 }, "holds"],
  ["token", { hasLocalToken: true }, "holds"],
])("local_access = %s needs no lookup for %j", async (localAccess, user, standing) => {
  const config = { localAccess, localGroup: undefined, accounts: [] };
  expect(await standingOf(admin, absent, { user, config })).toBe(standing);
});
