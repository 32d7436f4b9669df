/** Goal: a task knows its CPUs. Method: a node in virtual time, and the rules on their own. */
import { expect, it } from "vitest";

import { withoutDefaultThreads } from "../../../../src/core/resources/cpu-variables.ts";
import { callerVariables } from "../../../../src/engine/execution/caller-environment.ts";
import { weakVariables } from "../../../../src/engine/execution/run-plan.ts";
import { startGroupCluster } from "../../../support/group-cluster.ts";

it.each([
  [undefined, {}, [undefined, undefined]],
  [250, {}, ["0.25", "1"]],
  [2_500, {}, ["2.5", "2"]],
  [2_000, { OMP_NUM_THREADS: "7" }, ["2", "7"]],
])("gives %s millicores and %j the values %j", async (cpus, environment, expected) => {
  const capacity = { amounts: { cpus: 4_000 }, gpus: [] };
  const { submit, ended, runs } = await startGroupCluster(["rabbit"], { capacity });
  await ended(await submit({ environment, ...(cpus && { resources: { cpus } }) }));
  const { BLANKET_CPUS, OMP_NUM_THREADS } = runs[0].environment;
  expect([BLANKET_CPUS, OMP_NUM_THREADS]).toEqual(expected);
});

it.each([
  ["64", "4"],
  ["1", "1"],
  ["0", "4"],
  ["", "4"],
])("turns the node's %j into %s threads on 4 CPUs, and prefers the caller's", (ofNode, threads) => {
  const options = { baseEnvironment: { OMP_NUM_THREADS: ofNode } };
  const spec = { resources: { cpus: 4_000 }, environment: {}, files: [] };
  const planned = weakVariables(options, spec);
  expect(planned.OMP_NUM_THREADS).toBe(threads);
  const given = { OMP_NUM_THREADS: "9" };
  expect(callerVariables(options, spec, planned, given)).toEqual(given);
});

it.each([
  [{ BLANKET_CPUS: "1.5", OMP_NUM_THREADS: "1" }, undefined],
  [{ BLANKET_CPUS: "1.5", OMP_NUM_THREADS: "3" }, "3"],
  [{ OMP_NUM_THREADS: "1" }, "1"],
])("lets a caller with %j pass on %s", (environment, threads) => {
  expect(withoutDefaultThreads(environment).OMP_NUM_THREADS).toBe(threads);
});
