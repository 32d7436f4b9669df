import { expect, test } from "vitest";

import { requireCommit, satisfies } from "./support/build-release.ts";
import { current } from "./support/builds.ts";

test("a missing commit is an error that names the fix", () => {
  expect(() => requireCommit(current.directory, "1".repeat(40))).toThrow("git fetch --unshallow");
});

const locked = {
  "": { version: "0.1.0" },
  "node_modules/level": { version: "10.0.0" },
  "node_modules/typescript": { version: "7.0.2", dev: true },
  "node_modules/vitest": { version: "5.1.1", dev: true },
};

test.each([
  ["the project's version", "", true],
  ["a new dependency", "node_modules/other", true],
  ["a test tool", "node_modules/vitest", true],
  ["a runtime dependency", "node_modules/level", false],
  ["a build tool", "node_modules/typescript", false],
])("after a change to %s (%s), the release shares node_modules: %s", (_what, path, isShared) => {
  expect(satisfies({ ...locked, [path]: { version: "99.0.0" } }, locked)).toBe(isShared);
});
