/**
 * Goal: on a small disk, a task that saves again and again keeps its progress, and never has more
 * than three copies of its checkpoint. A full disk is called that, and blocks no other task.
 * Method: a real node on a tmpfs, whose use is sampled. The long tests preempt 50 times, with
 * 100 MB on 600 MB. Skipped where nothing may be mounted.
 *
 * @module-tag smoke
 */
import { execFileSync } from "node:child_process";
import { existsSync, mkdirSync, readFileSync, rmSync, statfsSync, writeFileSync } from "node:fs";
import { join } from "node:path";

import { describe, expect, it, onTestFinished } from "vitest";

import { createCli, launcher } from "../support/cli.ts";
import { eventually } from "../support/eventually.ts";
import { needsMounts } from "../support/needs.ts";
import { startTestNode } from "../support/node.ts";
import { bashTask } from "../support/tasks.ts";
import { tempDirectory } from "../support/temp-directory.ts";

const isLong = process.env["BLANKET_SUITES"] === "all";
const [size, preemptions] = isLong ? [100, 50] : [20, 4];
const megabyte = 1_024 * 1_024;

/** The disk has room for six checkpoints. */
async function start() {
  const disk = await tempDirectory();
  execFileSync("mount", ["-t", "tmpfs", "-o", `size=${6 * size}m`, "tmpfs", disk]);
  onTestFinished(() => void execFileSync("umount", ["-l", disk]));
  const dataDirectory = join(disk, "data");
  const node = await startTestNode({ dataDirectory, cwd: "/", args: ["--slots", "1"] });
  onTestFinished(() => node.dispose());
  let peak = 0;
  const sampler = setInterval(() => {
    const { blocks, bavail, bsize } = statfsSync(disk);
    peak = Math.max(peak, ((blocks - bavail) * bsize) / megabyte);
  }, 2);
  onTestFinished(() => clearInterval(sampler));
  const cli = createCli(node.url);
  return {
    node,
    cli,
    disk,
    /** In checkpoints. */
    peak: () => peak / size,
    pathOf: (directory: string, path: string) => join(dataDirectory, "results", directory, path),
    run: (script: string, fields = {}) => node.submit(bashTask(script, fields)),
  };
}

const write = (copies: number, path: string) =>
  `head -c ${copies * size}M /dev/urandom > ${path} || exit 7`;

describe("on a small disk", () => {
  needsMounts();

  it(`a task is preempted ${preemptions} times, and finishes`, async () => {
    const { node, cli, run, peak, pathOf } = await start();
    const script = `
      if [ -e ckpt ]; then cksum ckpt/model | cmp - ckpt/sum || exit 8; else mkdir ckpt; fi
      echo step >> ckpt/steps
      [ $(wc -l < ckpt/steps) -gt ${preemptions} ] && exit 0
      ${write(1, "ckpt/model")}
      cksum ckpt/model > ckpt/sum; echo working; touch ready-$BLANKET_ATTEMPT; exec sleep 600`;
    const { id } = await run(script, { preemptible: true, checkpointPaths: ["ckpt"] });
    for (let attempt = 1; attempt <= preemptions; attempt += 1) {
      await eventually("it has written", () => existsSync(pathOf(id, `ready-${attempt}`)), 60_000);
      await node.reaches((await run("true")).id, "SUCCESS");
    }
    expect(await node.reaches(id, "SUCCESS", "ERROR")).toMatchObject({ state: "SUCCESS" });
    expect(readFileSync(pathOf(id, "ckpt/steps"), "utf8")).toBe("step\n".repeat(preemptions + 1));
    expect(await cli.output("logs", id, "--attempt", "1")).toBe("working\n");
    expect(existsSync(pathOf(`${id}@1`, "ready-1"))).toBe(true);
    if (isLong) console.info(`peak use of the disk: ${(peak() * size).toFixed(1)} MiB`);
    expect(peak()).toBeLessThan(3.2);
  });

  it("a task saves in a loop, and fails after every third save", async () => {
    const { node, cli, run, peak } = await start();
    const script = `
      for step in 1 2 3; do
        ${write(1, "model")}
        "${launcher}" checkpoint $((BLANKET_CHECKPOINT + step)) --file model || exit 9
      done
      [ $BLANKET_ATTEMPT = 3 ]`;
    const { id } = await run(script, { retries: 2 });
    await cli.blanket("wait", id);
    expect(await node.task(id)).toMatchObject({ exitCode: 0, checkpoint: "9" });
    expect(peak()).toBeLessThan(3.2);
  });

  it("the attempts of a task share its uploads", async () => {
    const { cli, peak } = await start();
    const data = join(await tempDirectory(), "data");
    mkdirSync(data);
    writeFileSync(join(data, "set"), Buffer.alloc(size * megabyte, 1));
    const flags = ["--wait", "-f", data, "--retries", "4"];
    expect(await cli.blanket("run", ...flags, "--", "[ $BLANKET_ATTEMPT = 5 ]")).toMatchObject({
      code: 0,
      err: isLong ? expect.stringMatching(/^hint: .*--data NAME`\.\n$/) : "",
    });
    expect(peak()).toBeLessThan(3.2);
  });

  it("a checkpoint that fits only once reaches the next attempts", async () => {
    const { node, run, pathOf } = await start();
    const script = `
      [ -e ckpt ] || { mkdir ckpt; ${write(3.5, "ckpt/model")}; }
      echo step >> ckpt/steps
      [ $BLANKET_ATTEMPT = 3 ] || exit 1
      "${launcher}" checkpoint --file ckpt 2> refusal; exit 0`;
    const { id } = await run(script, { retries: 2, checkpointPaths: ["ckpt"] });
    const { state, attempts } = await node.reaches(id, "SUCCESS", "ERROR");
    expect(state).toBe("SUCCESS");
    expect(readFileSync(pathOf(id, "ckpt/steps"), "utf8")).toBe("step\n".repeat(3));
    for (const text of [attempts[0].reason, readFileSync(pathOf(id, "refusal"), "utf8")])
      expect(text).toMatch(/the disk is full \([\d.]+ MB missing\)/);
    await eventually("it is a rename", () => !existsSync(pathOf(`${id}@2`, "ckpt/model")));
  });

  it("the checkpoint of a removed task makes room for another", async () => {
    const { node, cli, run } = await start();
    for (let round = 0; round < 2; round += 1) {
      const { id } = await run(`${write(2.5, "model")}; exit 1`, { checkpointPaths: ["model"] });
      expect((await node.reaches(id, "ERROR")).checkpointBytes).toBeGreaterThan(0);
      await cli.output("rm", id);
    }
  });

  it("an attempt without room says so, and lets others run", async () => {
    const { node, cli, run, disk } = await start();
    const script = `[ -e model ] && exit 0; ${write(2, "model")}; exit 1`;
    const first = await run(script, { checkpointPaths: ["model"] });
    await node.reaches(first.id, "ERROR");
    const id = JSON.parse(await cli.output("retry", first.id, "--json")).id;
    await eventually("it waits for room", async () => (await node.task(id)).cause === "disk-full");
    await node.reaches((await run("true")).id, "SUCCESS");
    for (const command of ["why", "show"])
      await eventually(command, async () =>
        /disk is full \(.* missing/.test(await cli.output(command, id)),
      );
    rmSync(join(disk, "data", "results", first.id, "model"));
    await eventually("it succeeds", async () => (await node.task(id)).state === "SUCCESS", 90_000);
  });
});
