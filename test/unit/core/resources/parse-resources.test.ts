/** Goal: amounts are read exactly, and a bad one is refused with its key and advice. */
import { expect, it } from "vitest";

import { readResources } from "../../../../src/core/resources/parse-resources.ts";
import { assertInputAllowed, inputRulesOf } from "../../../../src/core/rights/restriction.ts";

function read(table: Record<string, unknown>, holder: "task" | "node" = "task") {
  const problems: Record<string, string> = {};
  const amounts = readResources(table, holder, (key, sentence) => (problems[key] = sentence));
  return { amounts, problems };
}

it("stores millicores, bytes and counts", () => {
  expect(read({ cpus: 1.005, memory: "2GiB", gpus: "2", pids: 500, tpus: 1 })).toEqual({
    amounts: { cpus: 1_005, memory: 2 ** 31, gpus: 2, pids: 500, tpus: 1 },
    problems: {},
  });
});

it.each([
  ["cpus", 0, "1.5"],
  ["cpus", -1, "1.5"],
  ["cpus", 0.0105, "three decimals"],
  ["cpus", 1e9, "10000"],
  ["memory", 2, '"512MB"'],
  ["memory", "2G", '"2GB"'],
  ["memory", "2 bananas", '"512MB"'],
  ["gpus", 1.5, "share of one GPU"],
  ["gpus", 0.001, "from 0.01"],
  ["gpus", 1 / 3, "three decimals"],
  ["gpus:share", 250, "not a valid resource name"],
  ["license", true, "whole number"],
  ["cpu", 1, "did you mean cpus?"],
  ["mem", "2GB", "did you mean memory?"],
  ["GPU", 1, "did you mean gpus?"],
  ["my license", 1, "lowercase letters"],
])("refuses %s = %j", (name, given, advice) => {
  const problems = { [`resources.${name}`]: expect.stringContaining(advice) };
  expect(read({ [name]: given })).toEqual({ amounts: {}, problems });
});

it("lets a node offer none of a resource, but no pids", () => {
  expect(read({ gpus: 0, pids: 5 }, "node")).toEqual({
    amounts: { gpus: 0 },
    problems: { "resources.pids": expect.any(String) },
  });
});

it("refuses a share as a node's capacity", () => {
  expect(read({ gpus: 0.5 }, "node").amounts).toEqual({});
});

it("keeps a restricted token to the type's share of a GPU", () => {
  const rules = inputRulesOf("train", { resources: { gpus: 0.25 } });
  const ask = (gpus: number) => () =>
    assertInputAllowed(rules, { resources: read({ gpus }).amounts });
  expect(ask(0.25)).not.toThrow();
  for (const gpus of [0.5, 1])
    expect(ask(gpus)).toThrow(expect.objectContaining({ code: "SCOPE_EXCEEDED" }));
});

it("lets a restricted token neither change nor remove the type's amounts", () => {
  const rules = inputRulesOf("train", { resources: { cpus: 1.5 } });
  expect(() => assertInputAllowed(rules, { resources: { cpus: 1_500 } })).not.toThrow();
  for (const resources of [{ cpus: 2_000 }, { cpus: null }, { gpus: 1 }, null]) {
    expect(() => assertInputAllowed(rules, { resources })).toThrow(
      expect.objectContaining({ code: "SCOPE_EXCEEDED", details: { field: "resources" } }),
    );
  }
});
