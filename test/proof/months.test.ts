/**
 * Goal: what a node stores and holds in memory levels off, apart from what docs/limits.md lists.
 * Method: `npm run sim:months`, in a process of its own because it lowers limits and plants leaks.
 */
import { expect, it } from "vitest";

import { runMonths } from "../support/simulator.ts";

const month = ["--shifts", "4", "--shift-days", "8"];

it("levels off in a month with a shift every eight days", { tags: "smoke" }, async () => {
  const { code, output } = await runMonths(...month);
  expect(code, output).toBe(0);
});

it("levels off in half a year of daily shifts", async () => {
  const { code, output } = await runMonths("--shifts", "181");
  expect(code, output).toBe(0);
});

it("grows only as documented if names are deleted and voters are replaced", async () => {
  const { code, output } = await runMonths("--shifts", "19", "--shift-days", "3", "--tombstones");
  expect(code, output).toBe(0);
});

it("finds planted leaks in the store, in a record and in memory", async () => {
  const { code, output } = await runMonths(...month, "--leak");
  expect(code, output).toBe(1);
  expect(output).toContain("GROWS: register keys");
  expect(output).toContain("GROWS: bytes of the largest record");
  expect(output).toMatch(/GROWS: \w+\.sources /);
});
