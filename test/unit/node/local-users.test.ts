import { expect, test } from "vitest";

import { findLocalUsers } from "../../../src/node/local/local-users.ts";
import { needsRoot } from "../../support/needs.ts";

needsRoot();

const config = {
  accounts: ["@lab", "ben"],
  localGroup: "staff",
  taskUser: "worker",
  allocations: {},
};
const ada = { name: "ada", userId: 25_000, groupIds: [70] };
const ben = { name: "ben", userId: 25_001, groupIds: [] };
const worker = { name: "worker", userId: 900, groupIds: [] };

function usersIn(entries: Record<string, unknown>) {
  async function find(name: string) {
    if (entries[name] instanceof Error) throw entries[name];
    return entries[name];
  }
  return findLocalUsers(config, { findAccount: find, findGroupId: find });
}

test("a name that is missing, or whose lookup fails, admits nobody until it is found", async () => {
  const entries = { worker, lab: new Error("timed out") };
  const users = await usersIn(entries);
  expect(users.unresolved()).toMatchObject([
    { name: "@lab", reason: expect.stringContaining("timed out") },
    { name: "ben", reason: expect.stringContaining("no such user") },
    { setting: "local_group", reason: expect.stringContaining("no such group") },
  ]);
  const admitted = () => [users.isListed(ada), users.isListed(ben), users.groupId()];
  expect(admitted()).toEqual([false, false, undefined]);

  Object.assign(entries, { lab: 70, staff: 50 });
  await users.retry();
  expect(admitted()).toEqual([true, false, 50]);
  expect(users.unresolved()).toMatchObject([{ name: "ben" }]);
});

test("a name that turns out to be a system account is not admitted", async () => {
  const entries: Record<string, unknown> = { worker };
  const users = await usersIn(entries);
  entries["ben"] = { ...ben, userId: 5 };
  await users.retry();
  expect(users.isListed(entries["ben"])).toBe(false);
});

test("without its task user, a node keeps accounts on and admits nobody", async () => {
  const entries: Record<string, unknown> = { lab: 70, staff: 50, ben };
  const users = await usersIn(entries);
  expect([users.isListed(ada), users.groupId()]).toEqual([false, undefined]);
  expect(users.unresolved()).toMatchObject([{ setting: "task_user" }]);
  entries["worker"] = worker;
  expect(await users.retry()).toHaveLength(1);
  await users.taskUserFound;
});
