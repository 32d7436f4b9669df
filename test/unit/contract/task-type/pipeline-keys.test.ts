import { expect, test } from "vitest";

import { loadType } from "../../../../src/config/task-type/load-type.ts";
import { limits } from "../../../../src/core/limits.ts";

const load = (text: string) => loadType("flow", Buffer.from(text));

/** The first of `keys` is on line 6. */
const withStep = (keys: string) => `[steps]
one = { command = "true" }
many = { command = "true", array = "1-2" }
[steps.s]
command = "true"
${keys}`;
const inline = (type: object) => ({ work: { type } });
const items = (source: object, ...needs: string[]) => ({ items: source, needs });

test.each([
  ['each = { file = "./a.csv" }', items({ kind: "sheet", file: "a.csv" })],
  ['each = { file = "{{.SHEET}}" }', items({ kind: "sheet", file: "{{.SHEET}}" })],
  ['each = { files = "data/*.fq" }', items({ kind: "glob", files: "data/*.fq" })],
  ['each = { variable = "HOSTS" }', items({ kind: "variable", name: "HOSTS" })],
  ['each = { step = "one", files = "p/*" }', items({ kind: "parts", files: "p/*" }, "one")],
  ['each = { follow = "many" }', items({ kind: "follow", step: "many" }, "many")],
  ['each.follow = "many"\nsame_node_as = "many"', { sameNodeAs: "many", needs: ["many"] }],
  ['same_node_as = "one"', { sameNodeAs: "one", needs: ["one"] }],
  ['each = ["a"]\nas = "SAMPLE"', { itemName: "SAMPLE" }],
  ["allow_failure = true", { allowsFailure: true }],
  ['only_if = { A = "yes", B = [1, true] }', { onlyIf: { A: ["yes"], B: ["1", "true"] } }],
  ['approve = "Deploy {{.TAG}}?"', { approve: "Deploy {{.TAG}}?" }],
  ["strict_shell = true", inline({ isStrictShell: true, requiresBash: true })],
  [
    'outputs = ["a"]\noptional_outputs = ["a", "*.log"]',
    inline({ outputs: ["a", "*.log"], optionalOutputs: ["*.log"] }),
  ],
  [
    'retry = { attempts = 2, memory_growth = 1.5 }\nresources.memory = "1GB"',
    inline({ retry: { memoryPercent: 150 } }),
  ],
])("a step takes %j", (keys, expected) => {
  const { type, problems } = load(withStep(keys));
  expect(problems).toEqual([]);
  expect(type).toMatchObject({ steps: [{}, {}, expected] });
});

test("a workflow takes limits for its runs, and a step can opt out of strict_shell", () => {
  const top = 'run_timeout = "2h"\nmax_runs = 1\nstrict_shell = true\n';
  expect(load(top + withStep("strict_shell = false")).type).toMatchObject({
    runTimeoutMs: 7_200_000,
    maxRuns: 1,
    steps: [true, true, false].map((isStrictShell) => inline({ isStrictShell })),
  });
});

test.each([
  ["each = {}", "each", "must be a list"],
  ['each = "a.csv"', "each", "must be a list"],
  ['each = { file = "a", files = "b" }', "each", "must be a list"],
  ['each = { step = "one" }', "each", "must be a list"],
  ['each = { file = "*.csv" }', "each.file", "not one file"],
  ['each = { file = "../a.csv" }', "each.file", "../a.csv"],
  ['each = { files = "/data/*" }', "each.files", "/data/*"],
  ['each = { variable = "a b" }', "each.variable", "not a valid variable name"],
  ['each = { variable = "BLANKET_A" }', "each.variable", "reserved"],
  ['each = { follow = "mayn" }', "each.follow", "did you mean many"],
  ['each = { follow = "one" }', "each.follow", "not an array"],
  ['each = { step = "many", files = "*" }', "each.step", "is an array"],
  ['if = "always"\neach.follow = "many"', "if", "remove if"],
  ['if = "no_failure"', "if", "would start at once"],
  ['as = "A"', "as", "only to an array"],
  ['as = "1A"\neach = ["a"]', "as", "not a valid variable name"],
  ['as = "BLANKET_A"\neach = ["a"]', "as", "reserved"],
  ['as = "A"\neach = ["a"]\nsecrets = ["A"]', "as", "is a secret"],
  ['allow_failure = "maybe"', "allow_failure", "true or false"],
  ['cmd = "true"', "cmd", "did you mean command"],
  ["continue_on_error = true", "continue_on_error", "did you mean allow_failure"],
  ['if = "$A == yes"', "if", "only_if"],
  ['only_if = "A == yes"', "only_if", "must be a table"],
  ["only_if = {}", "only_if", "is empty"],
  ["only_if = { A = [] }", "only_if.A", "no value"],
  ['only_if = { "$A" = 1 }', "only_if.$A", "not a valid variable name"],
  ["only_if = { A = { not = 1 } }", "only_if.A[0]", "an object"],
  ["approve = true", "approve", "must be a question"],
  ['approve = "{{TAG}}?"', "approve", "not a supported template action"],
  ['same_node_as = "on"', "same_node_as", "not a step"],
  ['same_node_as = "many"', "same_node_as", "is an array"],
  ['same_node_as = "s"', "same_node_as", "cycle"],
  ['gang = 2\nsame_node_as = "one"', "gang", "cannot be combined"],
  ['strict_shell = true\nexecutor = "sh"', "strict_shell", "needs bash"],
  ['optional_outputs = ["../a"]', "optional_outputs", "../a"],
  ['retry.memory_growth = 2\nresources.memory = "1GB"', "retry.memory_growth", "retry.attempts"],
  ["retry = { attempts = 2, memory_growth = 2 }", "retry.memory_growth", "resources.memory"],
  ["retry = { attempts = 2, memory_growth = 1 }", "retry.memory_growth", "1.01"],
  [
    'retry = { attempts = 2, memory_growth = 2 }\nresources.memory = "1GB"\ngang = 2',
    "retry.memory_growth",
    "gang",
  ],
  ['run_timeout = "1h"', "run_timeout", "whole workflow"],
  ["max_runs = 1", "max_runs", "whole workflow"],
])("a step refuses %j", (keys, key, text) => {
  expect(load(withStep(keys)).problems).toMatchObject([
    { key: `steps.s.${key}`, line: 6, message: expect.stringContaining(text) },
  ]);
});

const approvals = Array.from(
  { length: limits.approvalsMax + 1 },
  (_unused, number) => `s${number} = { command = "true", approve = "Go?" }`,
);

test.each([
  ['run_timeout = "1h"\ncommand = "true"', "run_timeout", "only to a workflow"],
  ['max_runs = 1\ncommand = "true"', "max_runs", "only to a workflow"],
  ['retry.memory_growth = 2\nresources.memory = "1GB"\ncommand = "a"', "retry.memory_growth", ""],
  ['strict_shell = true\nexecutor = "python3"\ncommand = "1"', "strict_shell", "needs bash"],
  [`run_timeout = "soon"\n${withStep("")}`, "run_timeout", "not a valid duration"],
  [`max_runs = 0\n${withStep("")}`, "max_runs", "1"],
  [`optional_outputs = ["a"]\n${withStep("")}`, "optional_outputs", "move optional_outputs"],
  ['steps.s = { type = "t", strict_shell = true }', "steps.s.strict_shell", "runs a type"],
  ['steps.s = { approve = "Go?" }', "steps.s", 'command = "true"'],
  [`[steps]\n${approvals.join("\n")}`, "steps", "steps with approve"],
])("a file refuses %j", (toml, key, text) => {
  expect(load(`\n${toml}`).problems).toMatchObject([
    { key, line: 2, message: expect.stringContaining(text) },
  ]);
});
