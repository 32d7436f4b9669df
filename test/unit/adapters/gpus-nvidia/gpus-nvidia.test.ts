/**
 * Goal: the adapter survives any `nvidia-smi`, and finds where a process comes from.
 * Method: scripts in place of `nvidia-smi`, and a real process.
 */
import { spawn } from "node:child_process";
import { writeFileSync } from "node:fs";
import { totalmem } from "node:os";
import { join } from "node:path";

import { expect, it, onTestFinished } from "vitest";

import { createNvidiaGpus } from "../../../../src/adapters/gpus-nvidia/gpus-nvidia.ts";
import { limits } from "../../../../src/core/limits.ts";
import { writeNvidiaSmi } from "../../../support/nvidia-smi.ts";
import { tempDirectory } from "../../../support/temp-directory.ts";

const findUser = async (id: number) => ({ name: `user${id}` });
const failed = (text: string) => ({ kind: "failed", problem: expect.stringContaining(text) });
const listed = { kind: "listed", cards: [{ uuid: "GPU-a" }], processes: [] };

async function open(script: string, timeoutMs?: number) {
  const PATH = await tempDirectory();
  writeFileSync(join(PATH, "nvidia-smi"), `#!/bin/sh\n${script}\n`, { mode: 0o755 });
  const gpus = createNvidiaGpus({ findUser }, { environment: { PATH }, timeoutMs });
  onTestFinished(gpus.stop);
  return { ...gpus, PATH };
}

it.each([
  ["exit 9", failed("code 9")],
  ["echo mismatch >&2; exit 18", failed("mismatch")],
  ["true", failed("no GPU")],
  ["echo Unknown Error; echo 1, GPU-a; exit 255", listed],
  ["case $1 in *mig*) exit 2;; esac; echo 0, GPU-a", listed],
])("reads `%s`", async (script, reading) => {
  expect(await (await open(script)).read()).toMatchObject(reading);
});

it("gives up on calls that hang, and limits their number", async () => {
  const { read } = await open("/bin/sleep 60", 50);
  // Each reading makes two calls.
  const calls = Array.from({ length: limits.gpuQueriesMax / 2 }, () => read());
  expect(await read()).toEqual(failed("hangs"));
  for (const call of calls) expect(await call).toEqual(failed("no answer"));
});

it("finds a process's user, ancestors and task, unless its pid is foreign", async () => {
  const { read, PATH } = await open("");
  const child = spawn("/bin/sleep", ["60"], { env: { BLANKET_TASK_ID: "task" } });
  onTestFinished(() => void child.kill());
  const processes = [{ pid: child.pid }, { pid: 1, name: "[Not Found]" }, { pid: 5_000_000 }];
  writeNvidiaSmi(PATH, { cards: [{ processes }] });
  const origin = {
    user: `user${process.getuid()}`,
    lineage: expect.arrayContaining([child.pid, process.pid]),
    taskIds: expect.arrayContaining(["task"]),
  };
  expect(await read()).toMatchObject({
    processes: [{ origin }, { origin: undefined }, { origin: undefined }],
  });
});

it.each([
  ["GPU-1111, NVIDIA GB10, [N/A], [N/A], 0, Disabled, [N/A]", totalmem()],
  ["1111, Orin (nvgpu), [N/A], [N/A], [N/A], [N/A], [N/A]", totalmem()],
  ["GPU-1111, NVIDIA A100, [Insufficient Permissions]", undefined],
  ["GPU-1111, NVIDIA A100, [N/A], [N/A], [GPU requires reset]", undefined],
])("knows whether `%s` shares the machine's memory", async (row, memoryBytesTotal) => {
  const { read } = await open(`echo '0, ${row}'`);
  expect(await read()).toMatchObject({ cards: [{ uuid: "GPU-1111", memoryBytesTotal }] });
});

it("lists the instances of a MIG card, and fails if it cannot", async () => {
  const { read, PATH } = await open("echo 0, GPU-a, A100, 1, 1, 1, Disabled, Enabled");
  expect(await read()).toEqual(failed("MIG"));
  const instances = ["1g.10gb+me", "1c.3g.40gb"];
  writeNvidiaSmi(PATH, { cards: [{}, { isMig: true, instances }] });
  const sizes = [{ memoryBytesTotal: 10e9 }, { memoryBytesTotal: 13_333_333_333 }];
  expect(await read()).toMatchObject({ cards: [{}, { instances: sizes }] });
});
