/**
 * Goal: sessions survive a kill by default, and cgroup v2 is set up and read accordingly.
 * Method: plain files stand in for the cgroup. test/e2e/keeper/limits.test.ts has real kills.
 */
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";

import { expect, test } from "vitest";

import { oomPolicyOf } from "../../../src/core/resources/oom-policy.ts";
import { createV2Guard } from "../../../src/keeper/limits/cgroup-v2.ts";
import type { OomKills } from "../../../src/keeper/limits/guard.ts";
import { createPollingGuard } from "../../../src/keeper/limits/polling.ts";
import { tempDirectory } from "../../support/temp-directory.ts";

test.each([
  [{}, "kill"],
  [{ tty: true }, "kill"],
  [{ interactive: true }, "continue"],
  [{ interactive: true, here: true }, "kill"],
  [{ interactive: true, here: true, tty: true }, "continue"],
  [{ interactive: true, oomPolicy: "kill" }, "kill"],
] as const)("the policy of %j is %s", (options, expected) => {
  expect(oomPolicyOf(options)).toBe(expected);
});

test.each([
  [{}, "1", "out-of-memory", []],
  [{ oomPolicy: "continue" }, "0", undefined, [2, 1]],
] as const)("cgroup v2 with %j sets memory.oom.group to %s", async (policy, group, cause, told) => {
  const cgroup = await tempDirectory();
  const write = (name: string, text: string) => writeFileSync(join(cgroup, name), text);
  write("memory.max", "max");
  write("memory.oom.group", "");
  const limits = { memoryBytes: 100_000_000, ...policy };
  const counts: number[] = [];
  const onKills = ({ count }: OomKills) => void counts.push(count);
  const guard = createV2Guard(
    cgroup,
    limits,
    createPollingGuard(limits, () => [], onKills),
    onKills,
  );
  expect(guard.check()).toBeUndefined();
  expect(readFileSync(join(cgroup, "memory.oom.group"), "utf8")).toBe(group);
  for (const kills of [2, 2, 3]) {
    write("memory.events", `oom ${kills}\noom_kill ${kills}\n`);
    expect(guard.check()?.cause).toBe(cause);
  }
  expect(counts).toEqual(told);
});
