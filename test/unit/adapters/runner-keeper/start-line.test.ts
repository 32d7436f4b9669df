/** Goal: a command finds the programs of the user that it runs as, and of no other user. */
import { expect, test } from "vitest";

import { startLineOf } from "../../../../src/adapters/runner-keeper/start-line.ts";

const account = { name: "bea", home: "/home/bea" };

function pathOf(fields: object, inherited = { PATH: "/bin", HOME: "/home/tasks" }) {
  return startLineOf({ environment: inherited, ...fields }, { inherited }).environment["PATH"];
}

test.each([
  ["the task user", {}, "/bin:/home/tasks/.local/bin"],
  ["a person", { account }, "/bin:/home/bea/.local/bin"],
  ["a task with its own PATH", { environment: { PATH: "/own" } }, "/own"],
  ["a container's client, which may run as root", { control: {} }, "/bin"],
])("the PATH of %s", (_who, fields, path) => expect(pathOf(fields)).toBe(path));

test.each([
  { PATH: "/home/ada/.local/bin:/bin", HOME: "/home/ada/" },
  { PATH: "/bin", HOME: "" },
  { PATH: "/bin", HOME: "/a:b" },
])("a node with %j passes on its PATH unchanged", (inherited) => {
  expect(pathOf({}, inherited)).toBe(inherited.PATH);
});
