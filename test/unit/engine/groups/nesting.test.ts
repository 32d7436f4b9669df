/**
 * Goal: the cost of a submission follows the size of its files, and faulty nesting is found early.
 * Method: a whole engine in virtual time. Each check of a workflow stores one plan, so the test
 * counts stored files.
 */
import { expect, test, vi } from "vitest";

import { startGroupCluster } from "../../../support/group-cluster.ts";

/** Ten steps in a row, so that each has different results to read. */
function tenSteps(work: string): string {
  const steps = Array.from({ length: 10 }, (_, n) => {
    return `s${n} = { ${work}, needs = [${n === 0 ? "" : `"s${n - 1}"`}] }`;
  });
  return `[steps]\n${steps.join("\n")}`;
}

test("a type that many nested steps run is checked once", async () => {
  const { apply, submit, machines, restartAll } = await startGroupCluster(["rabbit"]);
  await apply("c", tenSteps('command = "true"'));
  await apply("b", tenSteps('type = "c"'));
  await apply("a", tenSteps('type = "b"'));
  const stored = vi.spyOn(machines.rabbit.files(), "storeBlob");
  await restartAll();
  await submit({ type: "a", notBefore: Number.MAX_SAFE_INTEGER });
  // For each type: its plan, its definition and the list of the definitions that it keeps.
  expect(stored.mock.calls.length).toBeGreaterThanOrEqual(3);
  expect(stored.mock.calls.length).toBeLessThanOrEqual(9);
});

test.each([
  ["VARIABLE_MISSING", 'type = "inner"'],
  [
    "ENVIRONMENT_INVALID",
    'type = "inner", needs = ["build"], environment.default = [{ name = "N", value = "x" }]',
  ],
])("a second step of the same type is still refused with %s", async (code, step) => {
  const { apply, workflow } = await startGroupCluster(["rabbit"]);
  const variables = 'environment.optional = [{ name = "N", type = "integer" }]';
  await apply("leaf", `command = "echo {{.BUILD_TAG}}"\n${variables}`);
  await apply("inner", 'steps.only = { type = "leaf" }');
  const toml = `[steps]
build = { command = "build" }
good = { type = "inner", needs = ["build"] }
wrong = { ${step} }`;
  await expect(workflow(toml)).rejects.toMatchObject({ code, details: { step: "wrong" } });
});

test("a type that fits at one depth is still refused at a greater one", async () => {
  const { apply, workflow } = await startGroupCluster(["rabbit"]);
  await apply("w1", 'steps.a = { command = "true" }');
  for (const n of [2, 3, 4, 5]) await apply(`w${n}`, `steps.a = { type = "w${n - 1}" }`);
  const submitted = workflow('[steps]\nnear = { type = "w1" }\nfar = { type = "w5" }');
  await expect(submitted).rejects.toMatchObject({ code: "TYPE_INVALID", details: { step: "far" } });
});
