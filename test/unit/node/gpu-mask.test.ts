/**
 * Goal: no task sees a GPU that was hidden from its node, and the config's keys reach the node.
 * Method: from a node's variables and keys to a task's variables, which a model of the vendors'
 * runtimes turns into the GPUs of a machine with four.
 */
import { writeFileSync } from "node:fs";
import { join } from "node:path";

import * as fc from "fast-check";
import { expect, it } from "vitest";

import { proxyFor } from "../../../src/client/proxy.ts";
import { withGpus } from "../../../src/core/resources/gpu-mask.ts";
import { baseEnvironment } from "../../../src/node/base-environment.ts";
import { findGpuMask } from "../../../src/node/capacity/gpu-mask.ts";
import { configuredGpus } from "../../../src/node/capacity/gpus.ts";
import { nodeEnvironment } from "../../../src/node/config/node-environment.ts";
import { resolveConfig } from "../../../src/node/config/resolve-config.ts";
import { shownConfig } from "../../../src/node/config/shown-config.ts";
import { tempDirectory } from "../../support/temp-directory.ts";

type Variables = Readonly<Record<string, string | undefined>>;

const cuda = "CUDA_VISIBLE_DEVICES";
const rocr = "ROCR_VISIBLE_DEVICES";
const hip = "HIP_VISIBLE_DEVICES";
const ordinal = "GPU_DEVICE_ORDINAL";

/** A listed GPU counts as visible, even after an index that the machine lacks. */
function select(gpus: readonly string[], mask: string | undefined): readonly string[] {
  if (mask === undefined) return gpus;
  return mask === "" ? [] : mask.split(",").flatMap((id) => gpus[Number(id)] ?? []);
}

const machine = ["a", "b", "c", "d"];
const seenBy = {
  cuda: (all: Variables) => select(machine, all[cuda]),
  hip: (all: Variables) => select(select(machine, all[rocr]), all[hip] || all[cuda] || undefined),
  openCl: (all: Variables) => select(select(machine, all[rocr]), all[ordinal] || undefined),
};

/** With `nvidia-smi` on its PATH, a node takes its GPUs for NVIDIA's. */
async function nvidiaPath(): Promise<string> {
  const directory = await tempDirectory();
  writeFileSync(join(directory, "nvidia-smi"), "", { mode: 0o755 });
  return directory;
}

async function configure(toml: string, environment: Variables = {}) {
  const file = join(await tempDirectory(), "blanket.toml");
  writeFileSync(file, toml);
  const config = resolveConfig({ flags: { config: file }, environment });
  return { config, variables: nodeEnvironment(config, environment) };
}

it("shows no task more than its node sees, whatever it declares or sets", async () => {
  const PATH = await nvidiaPath();
  const list = fc.shuffledSubarray(["0", "1", "2", "3"]).map((ids) => ids.join(","));
  const mask = fc.oneof(
    { arbitrary: list, weight: 5 },
    { arbitrary: fc.constant("-1"), weight: 1 },
  );
  const masks = fc.dictionary(fc.constantFrom(cuda, rocr, hip, ordinal), mask);
  const property = fc.property(masks, masks, fc.boolean(), fc.nat(2), (node, own, isAmd, kind) => {
    fc.pre(!isAmd || [rocr, hip, ordinal].some((name) => name in node));
    const environment = isAmd ? node : { ...node, PATH };
    const found = findGpuMask(environment);
    const { [cuda]: inner, [rocr]: outer } = found.variables;
    const offered = configuredGpus((inner ?? outer) === "" ? 0 : 1, environment);
    const task = withGpus(own, [undefined, [], offered][kind], found);
    for (const sees of isAmd ? [seenBy.hip, seenBy.openCl] : [seenBy.cuda]) {
      expect(sees(node)).toEqual(expect.arrayContaining([...sees(task)]));
      if (kind > 0) expect(sees(task).length).toBeLessThan(kind);
    }
  });
  await fc.assert(property, { seed: 59, numRuns: 300 });
});

it("numbers AMD's GPUs within ROCr's mask", () => {
  const mask = findGpuMask({ [rocr]: "2,3" });
  const seen = configuredGpus(2, mask.variables).map((id) => seenBy.hip(withGpus({}, [id], mask)));
  expect(seen).toEqual([["c"], ["d"]]);
  expect(seenBy.hip(withGpus({}, undefined, mask))).toEqual(["c", "d"]);
  expect(() => configuredGpus(3, mask.variables)).toThrow(/resources\.gpus/);
});

it("keeps the order that the node's mask was written for", async () => {
  const node = { PATH: await nvidiaPath(), [cuda]: "1", CUDA_DEVICE_ORDER: "FASTEST_FIRST" };
  const task = withGpus({ CUDA_DEVICE_ORDER: "PCI_BUS_ID" }, ["1"], findGpuMask(node));
  expect(task).toEqual({ [cuda]: "1", CUDA_DEVICE_ORDER: "FASTEST_FIRST" });
});

it("keeps the mask out of the variables that jobs on other machines inherit", () => {
  const base = baseEnvironment({ [cuda]: "2", CUDA_HOME: "/cuda" }, ["CUDA_*"]);
  expect(Object.keys(base)).toEqual(["CUDA_HOME", "PATH"]);
});

it.each([
  ["[2, 3]", {}, "2,3"],
  ['"2,3"', { BLANKET_VISIBLE_GPUS: "1" }, "1"],
  ['["MIG-a1"]', {}, "MIG-a1"],
  ['"none"', {}, ""],
  ["[3]", { [cuda]: "2,3" }, "3"],
])("visible_gpus = %s with %o makes the mask %s", async (value, environment, mask) => {
  const PATH = await nvidiaPath();
  const { variables } = await configure(`visible_gpus = ${value}`, { ...environment, PATH });
  expect(variables[cuda]).toBe(mask);
});

it("narrows ROCr's mask to visible_gpus on AMD", async () => {
  const { variables } = await configure("visible_gpus = [3]", { [rocr]: "2,3" });
  expect([seenBy.hip(variables), seenBy.openCl(variables)]).toEqual([["d"], ["d"]]);
});

it.each(["[0]", '["2-3"]', "[-1]"])("refuses visible_gpus = %s within 2,3", async (value) => {
  await expect(configure(`visible_gpus = ${value}`, { [cuda]: "2,3" })).rejects.toMatchObject({
    code: "CONFIG_INVALID",
  });
});

it("prefers the proxy keys to the usual variables", async () => {
  const usual = { HTTPS_PROXY: "old:1", no_proxy: "chat.example" };
  const via = async (toml: string) =>
    proxyFor(new URL("https://chat.example"), (await configure(toml, usual)).variables);
  expect(await via("no_proxy = []")).toBe("http://old:1/");
  expect(await via('proxy = "new:1"\nno_proxy = [".lab"]')).toBe("http://new:1/");
  expect(await via('proxy = ""\nno_proxy = []')).toBeUndefined();
  expect(await via('proxy = "new:1"')).toBeUndefined();
});

it.each([
  ['proxy = "http://ada:hush@p:1"', {}],
  ["", { https_proxy: "ada:a/hush@p:1" }],
  ['proxy = "socks5://ada:hush@p:1"', {}],
  ['proxy = "http://ada:1#hush@p:1"', {}],
  ['proxy = ["http://ada:hush@p:1"]', {}],
])("shows no password of %s %o", async (toml, environment) => {
  const text = await configure(toml, environment).then(
    ({ config }) => JSON.stringify(shownConfig(config)),
    String,
  );
  expect(text).toContain("proxy");
  expect(text).not.toContain("hush");
});

it.each([
  "gpu_busy_memory = 1000",
  "gpus_per_owner = 0",
  "[resources]\ngpus_per_owner = 2",
  "[resources]\nhide_gpus = 1",
])("refuses %j", async (text) => {
  await expect(configure(text, {})).rejects.toMatchObject({ code: "CONFIG_INVALID" });
});
