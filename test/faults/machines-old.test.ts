/**
 * Goal: the installer takes over what release 0.3.0 has set up, and that release's still works.
 * Method: 0.3.0 is built from git, and runs on machines with real systemd.
 */
import { execFileSync } from "node:child_process";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";

import { afterAll, describe, expect, test } from "vitest";

import { eventually } from "../support/eventually.ts";
import { buildOldRelease } from "../support/hosts/old-release.ts";
import type { Login } from "../support/hosts/systemd-machines.ts";
import { useMachines } from "../support/hosts/use-machines.ts";

const saying = (pattern: RegExp) => expect.stringMatching(pattern);
const oldCli = "/mnt/archives/old/bin/blanket";
const oldArchive = "--archive /mnt/archives/old.tar.gz";
const unit = ".config/systemd/user/blanket.service";

let built: string | undefined;
afterAll(() => built && rmSync(built, { recursive: true }));

async function startOldNode(archives: string, ada: Login) {
  if (built === undefined) {
    built = mkdtempSync(join(tmpdir(), "blanket-old-"));
    await buildOldRelease(built, "0.3.0");
  }
  execFileSync("cp", ["--archive", "--link", "old", "old.tar.gz", archives], { cwd: built });
  const node = ada.start(`${oldCli} node --slots 3`, { terminal: true });
  await eventually("rabbit serves", () => ada.output("blanket token"));
  return node;
}

const nodesOf = async (ada: Login) => JSON.parse(await ada.output("blanket ls nodes --json"));
const versionOn = (ada: Login) => ada.output("readlink .local/lib/blanket/current");

describe("a cluster that 0.3.0 has set up", () => {
  const site = useMachines(["rabbit", "otter", "badger"]);
  const logins = () => site().machines.map(({ ada }) => ada);
  const run = (command: string) => logins()[0].run(command);
  const output = (command: string) => logins()[0].output(command);
  let next: string;

  /** Returns a function that ends the task, and resolves to its exit code. */
  async function startTask(name: string, ada: Login) {
    const script = "touch ~/runs; until [ -e ~/go ]; do sleep 0.2; done; exit 7";
    const id = await output(`blanket run -q -t node:${name} -- '${script}'`);
    await eventually("it runs", () => ada.output("ls runs"));
    return async () => {
      await ada.output("touch go");
      return JSON.parse(await output(`blanket wait ${id}; blanket show ${id} --json`)).exitCode;
    };
  }

  test("a dry run of add changes nothing on its hosts", async () => {
    const [rabbit, otter] = logins();
    next = `--archive ${site().archiveWith("next")}`;
    await startOldNode(site().archives, rabbit);
    await output(`${oldCli} add otter badger ${oldArchive}`);
    const state = `find .config .local/{bin,lib} -printf '%p %T@\\n'; pgrep -f '^blanket node'`;
    const before = await otter.output(state);
    for (const archive of [next, oldArchive])
      expect(await run(`blanket add otter --slots 9 --dry-run ${archive}`)).toMatchObject({
        code: 0,
        out: saying(/would check and repair 0\.3\.0/),
      });
    expect(await otter.output(state)).toBe(before);
  });

  test("upgrade finds the hosts, keeps their tasks and edits, and names the first node", async () => {
    const [, otter, badger] = logins();
    await otter.output(`sed -i 's/^OOMPolicy=.*/Environment=SITE=lab/' ${unit}`);
    const ends = [await startTask("otter", otter), await startTask("badger", badger)];
    const upgraded = await run(`blanket upgrade -y --watch 0s ${next}`);
    expect(upgraded).toMatchObject({
      code: 1,
      err: saying(/this machine: skipped: .*add --self.*\n.*another build: rabbit \(0\.3\.0/),
    });
    expect(upgraded.err).not.toContain("drop-in");
    expect(upgraded.out.match(/-next instead of 0\.3\.0.*has run a test task/g)).toHaveLength(2);
    for (const end of ends) expect(await end()).toBe(7);
    expect(await otter.output(`cat ${unit}`)).toMatch(/ERROR_FILE.*OOMPolicy=continue.*SITE=lab/s);
  });

  test("add --self takes over the running node with its task", async () => {
    const [rabbit] = logins();
    const selfOf = async () => (await nodesOf(rabbit)).find(({ name }) => name === "rabbit");
    const { id } = await selfOf();
    const end = await startTask("rabbit", rabbit);
    expect(await output(`blanket add --self ${next}`)).toMatch(/rabbit is now managed/);
    expect(await end()).toBe(7);
    expect(await selfOf()).toMatchObject({ id, slots: { total: 3 }, build: { hash: "next" } });
  });

  test("--rollback returns to 0.3.0, which can be uninstalled", async () => {
    const [, otter, badger] = logins();
    const back = await run("blanket upgrade --rollback -y --watch 0s");
    expect(back.out.match(/runs 0\.3\.0\S+ instead of/g), back.err).toHaveLength(2);
    expect(await versionOn(otter)).toMatch(/^0\.3\.0/);
    await output("blanket uninstall badger --purge -y");
    expect(await badger.output("find .config .local -not -type d")).toBe("");
    await output("blanket rm node badger -y");
  });

  test("a host whose name has become fully qualified goes forward again", async () => {
    await site().machines[1].root.output("hostname otter.lab.example");
    expect(await run(`blanket upgrade -y --watch 0s ${next}`)).toMatchObject({
      code: 0,
      out: saying(/otter runs \S+-next instead of 0\.3\.0/),
      err: expect.not.stringContaining("drop-in"),
    });
  });

  test("the archive of 0.3.0 needs consent at a terminal", async () => {
    const [rabbit, otter] = logins();
    for (const [answer, version] of [
      ["n", /-next$/],
      ["y", /^0\.3\.0/],
    ] as const) {
      const command = `blanket upgrade otter --watch 0s ${oldArchive}`;
      const upgrade = rabbit.start(command, { terminal: true });
      await eventually("it asks", () => upgrade.out().includes("Go back to it?"));
      upgrade.child.stdin?.write(`${answer}\n`);
      const { code, out } = await upgrade.ended;
      expect(await versionOn(otter), out).toMatch(version);
      expect(code === 0).toBe(answer === "y");
    }
  });

  test("the commands of 0.3.0 work on a new host", async () => {
    const [, otter] = logins();
    expect(await output(`${oldCli} upgrade otter ${next}`)).toMatch(/runs \S+-next instead of/);
    expect(await output(`${oldCli} add otter --slots 5 ${oldArchive}`)).toMatch(/was restarted/);
    expect(await output(`${oldCli} upgrade otter ${oldArchive}`)).toMatch(/runs 0\.3\.0/);
    await output(`blanket upgrade otter --watch 0s ${next}`);
    await output(`${oldCli} uninstall otter`);
    expect(await otter.output("find .local/lib -mindepth 1")).toBe("");
  });
});

describe("a shared home whose first node runs 0.3.0", () => {
  const site = useMachines(["rabbit", "otter", "badger"], { sharedHome: true });

  test("no other machine starts on its data", async () => {
    const [{ ada }] = site().machines;
    const next = `--archive ${site().archiveWith("next")}`;
    await startOldNode(site().archives, ada);
    const [{ id }] = await nodesOf(ada);
    expect(await ada.run(`blanket add --new badger ${next}`)).toMatchObject({
      code: 0,
      out: saying(/badger has founded/),
      err: saying(/share\/blanket-badger\./),
    });
    await ada.output("blanket uninstall badger --purge -y; rm -r .config/blanket");
    expect(await ada.run(`blanket add otter ${next}`)).toMatchObject({
      code: 0,
      err: saying(/share\/blanket-otter\./),
    });
    expect(await ada.output("ls .local/share/blanket")).not.toContain("machine.json");
    expect(await ada.output(`blanket add --self ${next}`)).toMatch(/rabbit is now managed/);
    expect(await nodesOf(ada)).toContainEqual(expect.objectContaining({ id, name: "rabbit" }));
  });
});
