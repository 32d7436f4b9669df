/**
 * Goal: a node finds its cgroup's limits and its GPUs.
 * Method: the text of the kernel's files, and a script in place of `nvidia-smi`.
 */
import { expect, it } from "vitest";

import { cgroupLimits } from "../../../src/node/capacity/cgroup-limits.ts";
import { configuredGpus, withWslPath } from "../../../src/node/capacity/gpus.ts";
import { writeNvidiaSmi } from "../../support/nvidia-smi.ts";
import { tempDirectory } from "../../support/temp-directory.ts";

const limitsIn = (files: Record<string, string>) => cgroupLimits((path) => files[path] ?? "");

it("takes the tightest limits of a v2 cgroup and its ancestors", () => {
  expect(
    limitsIn({
      "/proc/self/cgroup": "0::/a/b\n",
      "/proc/self/mountinfo": "30 24 0:26 / /cg rw shared:4 - cgroup2 cgroup2 rw\n",
      "/cg/a/b/memory.max": "max\n",
      "/cg/a/b/cpu.max": "150000 100000\n",
      "/cg/a/memory.max": "2000000000\n",
      "/cg/a/cpu.max": "max 100000\n",
    }),
  ).toEqual({ milliCpus: 1_500, memoryBytes: 2e9 });
});

it("reads v1 in a container that mounts only its own cgroup", () => {
  expect(
    limitsIn({
      "/proc/self/cgroup": "4:memory:/docker/x\n3:cpu,cpuacct:/docker/x/node\n2:cpuset:/\n",
      "/proc/self/mountinfo": [
        "1 0 0:1 /docker/x /cg/memory ro - cgroup cgroup rw,memory",
        "2 0 0:2 /docker/x /cg/cpu ro - cgroup cgroup rw,cpu,cpuacct",
      ].join("\n"),
      "/cg/memory/memory.limit_in_bytes": "500000000\n",
      "/cg/cpu/node/cpu.cfs_quota_us": "-1\n",
      "/cg/cpu/node/cpu.cfs_period_us": "100000\n",
      "/cg/cpu/cpu.cfs_quota_us": "50000\n",
      "/cg/cpu/cpu.cfs_period_us": "100000\n",
    }),
  ).toEqual({ milliCpus: 500, memoryBytes: 5e8 });
});

it("finds no limit without cgroups", () => {
  expect(limitsIn({})).toEqual({ milliCpus: Infinity, memoryBytes: Infinity });
});

it("adds WSL2's directory to PATH if only it has nvidia-smi", async () => {
  const wsl = await tempDirectory();
  const PATH = await tempDirectory();
  expect(withWslPath({ PATH }, wsl)).toEqual({ PATH });
  writeNvidiaSmi(wsl, {});
  expect(withWslPath({ PATH }, wsl)).toEqual({ PATH: `${PATH}:${wsl}` });
  writeNvidiaSmi(PATH, {});
  expect(withWslPath({ PATH }, wsl)).toEqual({ PATH });
});

it("numbers configured GPUs within the node's own", () => {
  expect(configuredGpus(2, {})).toEqual(["0", "1"]);
  expect(configuredGpus(1, { CUDA_VISIBLE_DEVICES: "3,2" })).toEqual(["3"]);
  expect(() => configuredGpus(2, { CUDA_VISIBLE_DEVICES: "3" })).toThrow(
    expect.objectContaining({ code: "CONFIG_INVALID" }),
  );
});
