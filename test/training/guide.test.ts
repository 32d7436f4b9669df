/**
 * Goal: the scripts and commands of docs/train.md work with the real frameworks, and lose no work.
 * Method: they run on CPUs, on two hosts with their own addresses, names and disks.
 */
import { mkdirSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";

import { expect, it } from "vitest";

import { eventually } from "../support/eventually.ts";
import { needs, needsNamespaces } from "../support/needs.ts";
import { pageText, printedCommands } from "../support/printed-commands.ts";
import { timeOutSoon } from "../support/time-out.ts";
import { type Lab, page, startLab } from "./lab.ts";

needsNamespaces();
needs("micromamba", "python3", "curl");

/** The first import of a framework also compiles it. */
const withinMs = 240_000;

it("Lightning resumes after a preemption, a drain and a timeout, and finishes", async () => {
  const lab = await startLab();
  const { node, shell } = lab;
  const [run = "", retry = "", get = ""] = commandsOf("Lightning");
  lab.slowDown();
  await shell.run("blanket cordon otter");
  const id = await submit(lab, run);
  const trains = (attempt: number) =>
    eventually(
      `attempt ${attempt} has trained two epochs`,
      async () => epochsIn(await logOf(lab, id, attempt)).length > 2,
      withinMs,
    );

  await trains(1);
  await shell.run("blanket run --gpus 2 --wait -- true");
  await trains(2);
  await shell.run("blanket uncordon otter && blanket drain rabbit");
  await trains(3);
  await expectCharts(lab, 3);
  await timeOutSoon(node, id);
  const { attempts } = await node.reaches(id, "TIMEDOUT");
  expect(attempts.map((attempt) => attempt.node)).toEqual(["rabbit", "rabbit", "otter"]);

  lab.speedUp();
  await shell.run("blanket uncordon rabbit && blanket cordon otter");
  await shell.run(retry);
  const logs = await Promise.all([1, 2, 3].map((attempt) => logOf(lab, id, attempt)));
  logs.push(await logOf(lab, "train"));
  expect(logs.join("")).not.toContain("killed by signal");
  const epochs = logs.map(epochsIn);
  // An attempt repeats the interrupted epoch, unless the stop came just after that epoch's save.
  for (const [index, [first = NaN]] of epochs.slice(1).entries())
    expect(first - (epochs[index]?.at(-1) ?? NaN), JSON.stringify(epochs)).toBeOneOf([0, 1]);
  await shell.run(get);
  expect(await shell.run("ls ../trained/ckpt")).toContain("epoch=99-step=400.ckpt");
});

it("the Trainer saves on SIGTERM behind tee, and resumes from that step", async () => {
  const lab = await startLab();
  const [run = ""] = commandsOf("The Hugging Face Trainer");
  lab.slowDown();
  const id = await submit(lab, run);
  await reachesStep(lab, id, 1);
  const { attempts } = await lab.node.task(id);
  await lab.shell.run(`blanket drain ${attempts[0]?.node}`);
  lab.speedUp();

  // This line passes through tee after the save.
  const stopped = await logOf(lab, id, 1);
  const step = Number(/ended at step (\d+)/.exec(stopped)?.[1]);
  expect(step, stopped).toBeLessThan(400);
  await lab.shell.run(`blanket wait ${id}`);
  const resumed = await logOf(lab, id, 2);
  // The Trainer completes the step during which it saved.
  expect(firstStepIn(resumed), resumed).toBeOneOf([step - 1, step]);
  expect(resumed).toContain("ended at step 400");
});

it("a DataLoader and a model from Hugging Face read data sets on another node", async () => {
  const lab = await startLab();
  const { root, node, shell, download } = lab;
  const [putTexts = "", putModel = "", run = ""] = commandsOf("Data and a pretrained model");
  expect(pageText("docs/data.md")).toContain(putModel);
  const texts = join(root, "reviews");
  mkdirSync(texts);
  for (let stars = 0; stars < 20; stars += 1)
    writeFileSync(join(texts, `${stars}.txt`), `I give it ${stars} stars${"!".repeat(stars)}`);
  const snapshot = await download(/hf download [^)]+/.exec(putModel)?.[0] ?? "");
  expect(await shell.run(`find ${snapshot} -type l -name '*.safetensors'`)).not.toBe("");
  await shell.run(`BLANKET_DATA_REVIEWS=${texts} BLANKET_DATA_MODEL=${snapshot} python embed.py`);

  expect(await shell.run(putTexts)).toBe("reviews@1\n");
  // No host has internet access.
  expect(await shell.run(`(export HF_HUB_OFFLINE=1; ${putModel})`)).toBe("minilm@1\n");
  for (const source of [texts, join(root, ".cache/huggingface")])
    rmSync(source, { recursive: true });
  await shell.run("blanket cordon rabbit");
  const id = await submit(lab, run);

  const { attempts } = await node.task(id);
  expect(attempts.map((attempt) => attempt.node)).toEqual(["otter"]);
  const compare = `import torch
own, remote = torch.load("embeddings.pt"), torch.load("../embedded/embeddings.pt")
torch.testing.assert_close(remote, own)
print(*remote.shape, len(remote.unique(dim=0)))`;
  expect(await shell.run(`python -c '${compare}'`)).toBe("20 384 20\n");
});

it("two torchrun gangs share the nodes, and each resumes with its ranks at one step", async () => {
  const lab = await startLab();
  const [run = ""] = commandsOf("Two nodes with torchrun");
  lab.slowDown();
  const cancelled = await submit(lab, run);
  const crashed = await submit(lab, run);
  for (const gang of [cancelled, crashed]) await reachesStep(lab, gang, 21);
  for (const gang of [cancelled, crashed]) {
    expect(await membersOf(lab, gang, "RUNNING")).toHaveLength(2);
    expect(await membersOf(lab, gang, "ERROR")).toEqual([]);
  }

  const [, second] = await membersOf(lab, crashed, "RUNNING");
  await lab.shell.run(`blanket signal ${second} KILL`);
  await lab.shell.run(`blanket cancel ${cancelled} && blanket wait ${cancelled} --for STOPPED`);
  const retried = await submit(lab, `blanket retry ${cancelled}`);
  lab.speedUp();

  for (const gang of [retried, crashed]) {
    await lab.shell.run(`blanket wait ${gang}`);
    const members = await membersOf(lab, gang, "SUCCESS");
    const logs = await Promise.all(members.map((id) => logOf(lab, id)));
    for (const log of logs) expect(log).toContain("ended at step 400");
    const [step, other] = logs.map(firstStepIn);
    expect(step).toBeGreaterThanOrEqual(20);
    expect(other).toBe(step);
  }
});

it("a Hydra sweep shows its losses, and keeps a folder for each run", async () => {
  const lab = await startLab();
  const [run = "", list = "", runHere = ""] = commandsOf("A sweep with Hydra");
  await lab.shell.run(run);
  const table = await lab.shell.run(list);
  const losses = await lab.shell.run(`${list} --template '{{.result.loss}}'`);
  expect(losses).toMatch(/^(?:\d\S+\n){2}$/);
  for (const loss of losses.trim().split("\n")) expect(table).toContain(loss);

  await lab.shell.run(`blanket wait ${await submit(lab, runHere)}`);
  const configs = await lab.shell.run("cat runs/{0.1,0.01}/.hydra/config.yaml");
  expect(configs).toBe("lr: 0.1\nlr: 0.01\n");
});

/** TensorBoard has the losses of each attempt. Both commands end with the task. */
async function expectCharts({ shell }: Lab, attempts: number): Promise<void> {
  for (const line of commandsOf("TensorBoard")) shell.start(line);
  const hasCharts = async () => {
    const runs = await shell.run("curl -sSf 127.0.0.1:6007/data/plugin/scalars/tags");
    expect(runs.match(/"loss":/g), runs).toHaveLength(attempts);
    return true;
  };
  await eventually("TensorBoard has every attempt", hasCharts, withinMs);
}

function commandsOf(section: string): readonly string[] {
  return printedCommands({ page, section }).map(({ line }) => line);
}

async function submit({ shell }: Lab, line: string): Promise<string> {
  await shell.run(line);
  return (JSON.parse(await shell.run("blanket show last --json")) as { id: string }).id;
}

async function membersOf({ shell }: Lab, gang: string, state: string): Promise<readonly string[]> {
  return (await shell.run(`blanket ps -q --group ${gang} -s ${state}`)).match(/\S+/g) ?? [];
}

function logOf({ shell }: Lab, task: string, attempt?: number): Promise<string> {
  return shell.run(`blanket logs ${task} ${attempt ? `--attempt ${attempt}` : ""} 2>&1`);
}

async function reachesStep(lab: Lab, task: string, least: number): Promise<void> {
  const hasReached = async () => {
    const log = await logOf(lab, task);
    const steps = (log.match(/\d+(?=\/400 )/g) ?? []).map(Number);
    expect(Math.max(...steps), log).toBeGreaterThanOrEqual(least);
    return true;
  };
  await eventually(`${task} has reached step ${least}`, hasReached, withinMs);
}

function epochsIn(log: string): readonly number[] {
  return [...new Set(log.match(/(?<=Epoch )\d+/g))].map(Number);
}

function firstStepIn(log: string): number {
  return Number(/starting from out\/checkpoint-(\d+)/.exec(log)?.[1] ?? 0);
}
