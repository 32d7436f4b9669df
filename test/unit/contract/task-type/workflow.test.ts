import { describe, expect, it } from "vitest";

import { loadType } from "../../../../src/config/task-type/load-type.ts";
import { limits } from "../../../../src/core/limits.ts";
import { inputRulesOf } from "../../../../src/core/rights/restriction.ts";
import { checkSubmission } from "../../../../src/core/task-type/environment.ts";
import { maskTypeDocument } from "../../../../src/core/task-type/mask.ts";
import { diffTypes } from "../../../../src/core/task-type/type-diff.ts";

const load = (text: string) => loadType("flow", Buffer.from(text));

function workflow(text: string) {
  const { type, document, problems } = load(text);
  expect(problems).toEqual([]);
  if (type?.steps === undefined || document === null) throw new Error("it is not a workflow");
  const { steps } = type;
  const inline = (name: string) => {
    const work = steps.find((step) => step.name === name)?.work;
    return work?.kind === "inline" ? work.type : undefined;
  };
  return { type, steps, document, inline };
}

describe("steps", () => {
  it("follow their needs, and pass the file of each as an output", () => {
    const { steps, inline } = workflow(`
      [steps.report]
      command = "echo {{.RESIZE_COUNT}}"
      needs = "resize"
      if = "Always"
      [steps.list]
      command = "ls > items.txt"
      outputs = "*.{a,b}"
      [steps.resize]
      type = "thumbnail"
      each = { step = "list", file = "./items.txt" }
      max_parallel = 4
      outputs = ["*.png"]
      timeout = 0
      environment.default = [{ name = "SIZE", value = 320 }]`);
    expect(steps.map(({ name }) => name)).toEqual(["list", "resize", "report"]);
    expect(inline("list")?.outputs).toEqual(["*.{a,b}", "items.txt"]);
    const overrides = { timeoutMs: 0, tags: [], outputs: ["*.png"], environment: { SIZE: "320" } };
    expect(steps[1]).toEqual({
      name: "resize",
      needs: ["list"],
      condition: "success",
      items: { kind: "output", step: "list", file: "items.txt" },
      maxParallel: 4,
      work: { kind: "type", name: "thumbnail", overrides },
    });
    expect(steps[2]).toMatchObject({ needs: ["resize"], condition: "always" });
  });

  it.each([
    ['each = ["a", 2]', { kind: "list", items: ["a", "2"] }],
    ["each = []", { kind: "list", items: [] }],
    ['array = "1-9:2"', { kind: "range", ranges: [[1, 9, 2]] }],
    ["matrix.N = [0.1, true]", { kind: "matrix", axes: [{ name: "N", values: ["0.1", "true"] }] }],
  ])("read %s", (line, items) => {
    const { steps } = workflow(`[steps.a]\ncommand = "echo {{.BLANKET_ITEM}}"\n${line}`);
    expect(steps[0]?.items).toEqual(items);
  });

  it("take their defaults from the file, but not its schedules or notifications", () => {
    const { type, inline } = workflow(`
      executor = "sh"
      timeout = 5
      tags = ["unix"]
      secrets = ["SHARED"]
      strict_environment = true
      environment.default = [{ name = "A", value = 1 }, { name = "B", value = 1 }]
      retry.attempts = 3
      notify.to = ["ops"]
      [[schedule]]
      when = "@daily"
      [steps.a]
      command = "true"
      timeout = 7
      tags = ["gpu"]
      secrets = ["OWN"]
      files_to_include = [["lib"]]
      environment.default = [{ name = "B", value = 2 }]
      [steps.b]
      command = "true"`);
    const filesToInclude = [["lib", "."]];
    expect(type).toMatchObject({ secrets: ["SHARED", "OWN"], filesToInclude, isStrict: true });
    expect(type).toMatchObject({ schedules: [{ name: "flow" }], notify: { to: ["ops"] } });
    expect(inline("a")).toMatchObject({
      name: "flow",
      executor: "sh",
      timeoutMs: 7_000,
      tags: ["gpu", "unix"],
      secrets: ["SHARED", "OWN"],
      variables: [{ value: "1" }, { name: "B", value: "2" }],
      retry: { attempts: 3 },
    });
    expect(inline("b")).toMatchObject({ timeoutMs: 5_000, secrets: ["SHARED"], filesToInclude });
    for (const key of ["steps", "schedules", "notify", "isStrict"]) {
      expect(inline("a")).not.toHaveProperty(key);
    }
  });

  it("make sensors of wait_for", () => {
    const { steps, inline } = workflow(`
      [steps.a]
      wait_for = "test -e /a"
      timeout = 0
      [steps.b]
      wait_for = "test -e /b"
      poll = "2s"
      command = "touch out"
      outputs = ["out"]
      needs = ["a"]
      array = "1-2"
      creates = "/done/{{.DAY}}"`);
    const start = { needs: ["a"], creates: "/done/{{.DAY}}" };
    expect(steps).toMatchObject([
      { name: "a" },
      { name: "b.wait", ...start },
      { name: "b", sensor: "b.wait", ...start },
    ]);
    expect(steps[1]).not.toHaveProperty("items");
    const retry = { attempts: 2 ** 31 - 1, backoff: "constant", jitterPercent: 0 };
    expect(inline("a")?.retry).toEqual({ ...retry, delayMs: 30_000, delayMsMax: 30_000 });
    expect(inline("b.wait")?.retry).toMatchObject({ delayMs: 2_000, withinMs: 3_600_000 });
    expect(inline("b.wait")).not.toHaveProperty("outputs");
    const policies = ["a", "b.wait", "b"].map((name) => inline(name)?.onLost);
    expect(policies).toEqual(["rerun", "rerun", "hold"]);
  });

  it("declare variables that a run can set, or must set", () => {
    const { type, document } = workflow(`
      strict_environment = true
      [steps.a]
      command = "true"
      environment.default = [{ name = "SIZE", value = 1 }]
      [steps.b]
      command = "true"
      needs = ["a"]
      matrix.LR = [1]
      environment.required = [{ name = "LR" }, { name = "A_COUNT" }, { name = "DAY" }]`);
    expect(checkSubmission(type, { SIZE: "2" }).map(({ name }) => name)).toEqual(["DAY"]);
    expect(type.variables.filter(({ value }) => value !== undefined)).toEqual([]);
    expect(inputRulesOf("flow", document).variables).toHaveLength(4);
  });

  it("are masked and compared key by key, whatever their names", () => {
    const version = (timeout: number) => ({
      includes: [],
      document: workflow(`
        [steps.rotate-keys]
        command = "true"
        timeout = ${timeout}
        secrets = ["API_KEY"]
        environment.default = [{ name = "TOKEN", value = "hidden" }]`).document,
    });
    expect(maskTypeDocument(version(1).document)["steps"]).toMatchObject({
      "rotate-keys": { secrets: ["API_KEY"], environment: { default: [{ value: "***" }] } },
    });
    expect(diffTypes(version(1), version(2))).toEqual([
      "- steps.rotate-keys.timeout = 1",
      "+ steps.rotate-keys.timeout = 2",
    ]);
  });
});

describe("a workflow is refused", () => {
  const step = (name: string, ...lines: string[]) =>
    [`[steps.${name}]`, 'command = "true"', ...lines, ""].join("\n");
  const many = (count: number, ...lines: string[]) =>
    Array.from({ length: count }, (_unused, index) => step(`s${index}`, ...lines)).join("");
  const thousand = JSON.stringify(Array.from({ length: 1_001 }, (_unused, index) => index));

  it.each<[string, string, number, string]>([
    ["with a command too", `command = "x"\n${step("a")}`, 1, "either"],
    ["without steps", "[steps]", 1, "empty"],
    ["with a list of steps", '[[steps]]\ncommand = "x"', 1, "[steps.NAME]"],
    ["with outputs", `outputs = ["x"]\n${step("a")}`, 1, "outputs"],
    [
      "for a cycle",
      step("x", 'needs = "a"') + step("a", 'needs = "b"') + step("b", 'needs = "a"'),
      6,
      ": a needs b needs a;",
    ],
    ["for a step that needs itself", step("a", 'needs = "a"'), 3, "a needs a"],
    ["for an unknown need", step("list") + step("b", 'needs = "lsit"'), 5, "mean list?"],
    ["for an inherited name", step("a", 'needs = "constructor"'), 3, "not a step"],
    ["for an unknown source", step("a", 'each = { step = "z", file = "f" }'), 3, '"z"'],
    [
      "for items from an array",
      step("a", 'array = "1"') + step("b", 'each = { step = "a", file = "f" }'),
      6,
      "is an array",
    ],
    ["for a glob", step("a") + step("b", 'each = { step = "a", file = "*" }'), 5, "one file"],
    ["for each without a file", step("a", 'each = { step = "a" }'), 3, "each must be"],
    ["for each as a string", step("a", 'each = "items.txt"'), 3, "must be a list"],
    ["for a nested item", step("a", "each = [[1]]"), 3, "each[0]"],
    ["for two kinds of array", step("a", "each = []", 'array = "1"'), 4, "combined"],
    ["for a large range", step("a", 'array = "1-2000000"'), 3, "2000000"],
    ["for a large matrix", step("a", `matrix = {A=${thousand}, B=${thousand}}`), 3, "1002001"],
    ["for an empty axis", step("a", "matrix.A = []"), 3, "at least one"],
    ["for a secret as an axis", step("a", 'secrets = "A"', "matrix.A = [1]"), 4, "secret"],
    ["for a bad secret", step("a", 'secrets = "a b"'), 3, "secret"],
    ["for a limit without an array", step("a", "max_parallel = 2"), 3, "only to an array"],
    ["for failure without needs", step("a", 'if = "failure"'), 3, "never run"],
    ["for a bad name", step('"a b"'), 1, "step name"],
    ["for a reserved name", step("blanket"), 1, "reserved"],
    ["for names with one prefix", step("a-b") + step("A_b"), 3, "A_B_"],
    ["for an output outside", step("a", 'outputs = ["../x"]'), 3, "outside"],
    ["for a relative product", step("a", 'creates = "out"'), 3, "absolute"],
    ["for poll without a sensor", step("a", "poll = 5"), 3, "wait_for"],
    ["for a short poll", step("a", 'wait_for = "x"', "poll = 0.5"), 4, "1s"],
    ["for a sensor's retry", '[steps.a]\nwait_for = "x"\nretry.attempts = 2', 3, "poll"],
    ["for no work", "[steps.a]", 1, "nothing to run"],
    ["for two kinds of work", step("a", 'type = "b"'), 3, "both"],
    ["for running itself", '[steps.a]\ntype = "flow"', 2, "itself"],
    ["for a type's own key", '[steps.a]\ntype = "b"\nexecutor = "sh"', 3, "executor"],
    ["for a workflow's key", step("a", 'notify.to = "x"'), 3, "whole workflow"],
    ["for a misspelled key", step("a", "neds = []"), 3, "mean needs?"],
    ["for a bad list", step("a", "[steps.a.environment.default]"), 3, "[[steps.a.environment"],
    ["for an exposed secret", 'secrets = "K"\n[steps.a]\nwait_for = "x {{.K}}"', 3, "process list"],
    ["for a bad template", "[steps.a]\ncommand = '''\nx\n\"{{.A}}\"'''", 4, "double quotes"],
    ["for too many steps", many(limits.stepsMax + 1), 1, "1001 steps"],
    ["for too many sensors", many(501, 'wait_for = "x"'), 1, "501 sensors"],
    ["for too many arrays", many(limits.arrayStepsMax + 1, "each = []"), 1, "51 steps"],
  ])("%s", (_name, text, line, words) => {
    const message: unknown = expect.stringContaining(words);
    expect(load(text).problems).toMatchObject([{ line, message }]);
  });
});

it("reads the outputs of a plain type", () => {
  expect(load('command = "x"\noutputs = ["a", "a"]').type?.outputs).toEqual(["a"]);
  expect(load('command = "x"\noutputs = ["/a"]').problems).toMatchObject([{ key: "outputs" }]);
});
