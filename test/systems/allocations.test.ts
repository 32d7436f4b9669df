/** Goal: a login node borrows temporary nodes from real Slurm, and gives them back. */
import {
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  statSync,
  writeFileSync,
} from "node:fs";
import { join } from "node:path";

import { describe, expect, it, onTestFinished } from "vitest";

import { eventually } from "../support/eventually.ts";
import { skipUnless } from "../support/needs.ts";
import { startTestNode } from "../support/node.ts";
import { useSystem } from "../support/systems/box.ts";
import { canRunSlurm, startSlurm } from "../support/systems/slurm.ts";

const waitMs = 90_000;

describe("allocations on real Slurm", () => {
  skipUnless(canRunSlurm(), "needs the box and Slurm");
  const slurm = useSystem(() => startSlurm({ KillWait: 30 }));

  async function start(table: string) {
    const directory = mkdtempSync(join(slurm().directory, "it's "));
    const scratch = join(directory, "scratch");
    mkdirSync(scratch);
    const config = join(directory, "blanket.toml");
    const allocation = `[allocations.short]\ndriver = "slurm"\n${table}`;
    writeFileSync(config, `slots = 0\n[slurm]\npoll_interval = "500ms"\n${allocation}\n`);
    const node = await startTestNode({
      args: ["--config", config],
      dataDirectory: mkdtempSync(join(directory, "data ")),
      environment: { ...slurm().environment, TMPDIR: scratch },
      readyWithinMs: waitMs,
    });
    onTestFinished(() => node.dispose());
    const text = async (path: string) => (await node.request("GET", path)).text();
    const get = async (path: string) => JSON.parse(await text(path));
    const until = (what: string, path: string, holds: (found) => unknown) =>
      eventually(what, async () => holds(await get(path)), waitMs);
    const jobs = async () => (await get("/task/")).filter(({ labels }) => labels.allocation);
    const run = (DEFAULT_COMMAND: string) =>
      node.submit({ type: "bash_task", environment: { DEFAULT_COMMAND } });
    const reaches = (id: string, state: string) =>
      until(`${id} is ${state}`, `/task/${id}`, (task) => task.state === state);
    const isReturned = () => until("the nodes are gone", "/node/", ({ length }) => length === 1);
    const jobFiles = join(node.dataDirectory, "results", ".slurm");
    const tokenFile = join(node.dataDirectory, "allocations", "short.token");
    return { node, scratch, jobFiles, tokenFile, text, until, jobs, run, reaches, isReturned };
  }

  const roomy = 'resources = { cpus = 2, memory = "1GB" }';

  it("runs tasks in one job, and leaves only their results", { tags: ["smoke"] }, async () => {
    const login = await start(`${roomy}\nidle_timeout = "1s"`);
    const tasks = await Promise.all([1, 2, 3, 4, 5].map((n) => login.run(`echo ${n} >out`)));
    for (const { id } of tasks) await login.reaches(id, "SUCCESS");
    const [job, ...more] = await login.jobs();
    expect(more).toEqual([]);
    await login.reaches(job.id, "SUCCESS");
    await login.isReturned();
    const results = await Promise.all(tasks.map(({ id }) => login.text(`/results/${id}/out`)));
    expect(results.join("")).toBe("1\n2\n3\n4\n5\n");
    expect(readdirSync(login.scratch)).toEqual([]);

    // The driver keeps a job's files until its result is stored.
    const { node, jobFiles, tokenFile } = login;
    await eventually("the job's files are gone", () => readdirSync(jobFiles).length === 0, waitMs);
    expect(statSync(tokenFile).mode & 0o077).toBe(0);
    const files = readdirSync(join(node.dataDirectory, "results"), {
      recursive: true,
      withFileTypes: true,
    })
      .filter((entry) => entry.isFile())
      .map((entry) => readFileSync(join(entry.parentPath, entry.name), "utf8"));
    const visible = [...files, JSON.stringify(job), node.output()].join("\n");
    expect(visible).not.toContain(readFileSync(tokenFile, "utf8").trim());
  });

  it("hands over a running task's log when its job is cancelled", async () => {
    const login = await start(roomy);
    const { id } = await login.run("trap '' TERM; echo begun; sleep 600");
    await login.reaches(id, "RUNNING");
    const log = `/results/${id}/blanket.stdout.log`;
    await eventually("it has begun", async () => (await login.text(log)) === "begun\n");
    const [attempt] = readdirSync(login.jobFiles);
    for (const name of ["script", "command"]) {
      const submitted = readFileSync(join(login.jobFiles, attempt, name), "utf8");
      expect(submitted).not.toContain(readFileSync(login.tokenFile, "utf8").trim());
    }
    const [job] = await login.jobs();
    await login.node.request("PUT", `/task/${job.id}/cancel`);
    await login.reaches(job.id, "STOPPED");
    await login.isReturned();
    await login.reaches(id, "LOST");
    expect(await login.text(log)).toBe("begun\n");
    expect(readdirSync(login.scratch)).toEqual([]);
  });

  it("quotes Slurm when it rejects the job", async () => {
    const login = await start('driver_options = { partition = "nowhere" }');
    const { id } = await login.run("true");
    await login.until("the cause is shown", `/task/${id}`, ({ reason }) =>
      /allocation short tries again .*nvalid partition/.test(reason),
    );
    expect((await login.node.task(id)).state).toBe("WAITING");
  });

  it("cancels a queued job that is no longer needed", async () => {
    const login = await start("slots = 64");
    const { id } = await login.run("true");
    await login.until("the job is queued", `/task/${id}`, ({ reason }) =>
      /has requested 1 node \(.*Partition/.test(reason),
    );
    await login.node.request("PUT", `/task/${id}/cancel`);
    await login.reaches((await login.jobs())[0].id, "STOPPED");
    expect(await login.jobs()).toHaveLength(1);
  });
});
