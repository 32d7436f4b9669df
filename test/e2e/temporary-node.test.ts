import { spawn, spawnSync } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, readdirSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { text } from "node:stream/consumers";

import { expect, onTestFinished, test } from "vitest";

/** Goal: a real temporary node hands over its results and leaves nothing behind. */
import { listProcesses } from "../../src/keeper/process/processes.ts";
import { launcher } from "../support/cli.ts";
import { eventually } from "../support/eventually.ts";
import { startTestNode } from "../support/node.ts";

/** A process and its descendants, parents first. */
function treeOf(pid: number): readonly number[] {
  const children = listProcesses().processes.filter(({ parent }) => parent === pid);
  return [pid, ...children.flatMap((child) => treeOf(child.pid))];
}

function terminate(pid: number): void {
  try {
    process.kill(pid, "SIGTERM");
  } catch (error) {
    // An ancestor that was signalled first may have ended it.
    if ((error as NodeJS.ErrnoException).code !== "ESRCH") throw error;
  }
}

// A batch system signals every process of a job.
test.for(["the node", "all"])(
  "it hands over everything on TERM to %s, and removes its data",
  { tags: ["smoke"] },
  async (to) => {
    const login = await startTestNode({ args: ["--slots", "0"] });
    const scratch = mkdtempSync(join(tmpdir(), "blanket-scratch-"));
    const get = async (path: string) => (await login.request("GET", path)).text();
    const { token } = JSON.parse(await (await login.request("POST", "/cluster/join-token")).text());
    const child = spawn(
      launcher,
      ["node", "--temporary", "--wall-time=2h", "--slots=2", "--grace=1m"],
      {
        env: { ...process.env, TMPDIR: scratch, BLANKET_JOIN: token },
        stdio: ["ignore", "ignore", "pipe"],
      },
    );
    const said = text(child.stderr);
    onTestFinished(async () => {
      child.kill("SIGKILL");
      await login.dispose();
      rmSync(scratch, { recursive: true, force: true });
    });
    const run = (DEFAULT_COMMAND: string) =>
      login.submit({ type: "bash_task", environment: { DEFAULT_COMMAND } });
    const done = await run("echo result >out; blanket run -t nowhere -- true");
    const cut = await run(
      `trap 'echo saving >&2; blanket checkpoint 7 --file model; exit 0' TERM; touch model; echo begun; sleep 600 & wait`,
    );
    expect((await login.reaches(done.id, "SUCCESS", "ERROR")).state).toBe("SUCCESS");
    await login.reaches(cut.id, "RUNNING");
    const log = () => get(`/results/${cut.id}/blanket.stdout.log`);
    await eventually("its trap is set", async () => (await log()) === "begun\n");
    expect(readdirSync(scratch)).toHaveLength(1);
    // A kill would leave these files behind.
    const { secret } = JSON.parse(readFileSync(join(login.dataDirectory, "cluster.json"), "utf8"));
    const search = ["-rlF", "-D", "skip", "-e", secret, "-e", token, scratch];
    expect(spawnSync("grep", search, { encoding: "utf8" })).toMatchObject({
      stdout: "",
      stderr: "",
    });

    for (const pid of to === "all" ? treeOf(child.pid) : [child.pid]) terminate(pid);
    expect((await once(child, "exit"))[0], await said).toBe(0);
    expect(readdirSync(scratch)).toEqual([]);
    await eventually("it is removed", async () => JSON.parse(await get("/node/")).length === 1);
    expect(await login.task(cut.id)).toMatchObject({
      state: "LOST",
      reason: expect.stringContaining("it was asked to stop"),
      checkpoint: "7",
      checkpointBytes: expect.any(Number),
    });
    expect(await get(`/results/${done.id}/out`)).toBe("result\n");
    expect(await log()).toBe("begun\n");
    expect(JSON.parse(await get("/task/?states=WAITING"))).toHaveLength(1);
  },
);
