import { expect, test } from "vitest";

import { submitTools, toolNameOf } from "../../../src/cli/mcp/submit-tools.ts";
import { firstLines } from "../../../src/cli/mcp/tool.ts";
import { limits } from "../../../src/core/limits.ts";

test("tool names suit clients that add a prefix, and differ even if a type imitates one", () => {
  const types = ["a.b", "a_b", "a-b", "A.b", "submit", ...[44, 45, 64].map((n) => "x".repeat(n))];
  const imitations = types.map(toolNameOf).flatMap((name) => [name, name.slice(4)]);
  const names = [...new Set([...types, ...imitations])].map(toolNameOf);
  expect(new Set(names).size).toBe(names.length);
  for (const name of names) expect(`mcp__blanket__${name}`).toMatch(/^[\w-]{1,64}$/);
});

test("submit counts the types that get no tool", () => {
  const odd = { name: "odd", valid: true, environment: { optional: [{ name: "X".repeat(65) }] } };
  const many = Array.from({ length: limits.typeToolsMax + 2 }, (_, n) => ({
    name: `t${n}`,
    valid: true,
  }));
  const [submit, ...tools] = submitTools({ types: null }, [
    odd,
    { name: "bad", valid: false },
    ...many,
  ]);
  expect(tools.map(({ name }) => name)).toEqual(many.slice(0, -2).map(({ name }) => `run_${name}`));
  expect(submit.description).toContain("own: 3;");
});

test("a restricted token is not offered the variables that a step passes on", () => {
  const steps = { a: { type: "other", environment: { default: [{ name: "CODE", value: "x" }] } } };
  const type = { name: "flow", valid: true, steps, environment: { required: [{ name: "DAY" }] } };
  const offered = (types) => Object.keys(submitTools({ types }, [type])[1].inputSchema.properties);
  expect([offered(null), offered(["flow"])]).toEqual([["DAY", "CODE"], ["DAY"]]);
});

test("a list advances past a line that is larger than a result", async () => {
  const text = await firstLines(["x".repeat(50_000), "y"], (shown) => `skip ${shown}`);
  expect(text).toMatch(/\[cut from 50000 characters\]\n.*skip 1\]$/);
  expect(text.length).toBeLessThan(limits.toolResultCharactersMax);
});
