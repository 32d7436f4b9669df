/**
 * Goal: the installer refuses a running cluster of 0.3.0, and both documented ways bring it up.
 * Method: 0.3.0 and 0.5.0 are built from git, and run on machines with real systemd.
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

const tooOld = { code: 1, err: saying(/older than 0\.5\.0.*commit 703436e2/) };

const built = new Map<string, string>();
afterAll(() => built.forEach((directory) => rmSync(directory, { recursive: true })));

/** Gives the machines that release as `NAME/` and `NAME.tar.gz`. */
async function provide(archives: string, version: string, name: string) {
  let directory = built.get(version);
  if (directory === undefined) {
    directory = mkdtempSync(join(tmpdir(), "blanket-old-"));
    built.set(version, directory);
    await buildOldRelease(directory, version);
  }
  for (const suffix of ["", ".tar.gz"]) {
    const paths = [join(directory, `old${suffix}`), join(archives, name + suffix)];
    execFileSync("cp", ["--archive", "--link", ...paths]);
  }
}

async function startOldNode(archives: string, ada: Login) {
  await provide(archives, "0.3.0", "old");
  const node = ada.start(`${oldCli} node --slots 3`, { terminal: true });
  await eventually("rabbit serves", () => ada.output(`${oldCli} token`));
  return node;
}

/** Presses Ctrl-C. */
async function interrupt(node: Awaited<ReturnType<typeof startOldNode>>) {
  node.child.stdin?.write("\x03");
  await node.ended;
}

const nodesOf = async (ada: Login, cli = "blanket") =>
  JSON.parse(await ada.output(`${cli} ls nodes --json`));
const versionOn = (ada: Login) => ada.output("readlink .local/lib/blanket/current");

/** Returns a function that ends the task, and resolves to its exit code. */
async function startTask(rabbit: Login, name: string, ada: Login) {
  const script = "touch ~/runs; until [ -e ~/go ]; do sleep 0.2; done; exit 7";
  const id = await rabbit.output(`${oldCli} run -q -t node:${name} -- '${script}'`);
  await eventually("it runs", () => ada.output("ls runs"));
  return async () => {
    await ada.output("touch go");
    return JSON.parse(await rabbit.output(`blanket wait ${id}; blanket show ${id} --json`))
      .exitCode;
  };
}

describe("a cluster that 0.3.0 has set up", () => {
  const site = useMachines(["rabbit", "otter", "badger"]);
  const logins = () => site().machines.map(({ ada }) => ada);
  const run = (command: string) => logins()[0].run(command);
  const output = (command: string) => logins()[0].output(command);
  let next: string;
  let first: Awaited<ReturnType<typeof startOldNode>>;

  test("is refused while it runs, and its hosts stay as they are", async () => {
    const [rabbit, otter] = logins();
    next = `--archive ${site().archiveWith("next")}`;
    first = await startOldNode(site().archives, rabbit);
    await output(`${oldCli} add otter badger ${oldArchive}`);
    const state = `find .config .local/bin -printf '%p %T@\\n'; ls -d .local/lib/blanket/[0-9i]*
      readlink .local/lib/blanket/current; pgrep -f '^blanket node'; :`;
    const before = await otter.output(state);
    expect(await run(`blanket upgrade -y ${next}`)).toMatchObject({
      code: 1,
      err: saying(/^(?=.*rabbit \(0\.3\.0\))(?=.*otter \(0\.3\.0\))(?=.*badger \(0\.3\.0\))/),
    });
    // With --port 1, only the host's own node can tell.
    for (const command of [
      "upgrade otter",
      "upgrade otter --force --port 1",
      "add otter",
      "add --self",
    ])
      expect(await run(`blanket ${command} ${next}`), command).toMatchObject(tooOld);
    expect(await run("blanket upgrade --rollback otter")).toMatchObject({ code: 1 });
    expect(await otter.output(state)).toBe(before);

    await otter.output("systemctl --user stop blanket");
    expect(await run(`blanket upgrade otter ${next}`)).toMatchObject(tooOld);
    expect(await versionOn(otter)).toMatch(/^0\.3\.0/);
    await otter.output("systemctl --user start blanket");
  });

  test("uninstall finds an installation without a record", async () => {
    const [, , badger] = logins();
    await output("blanket uninstall badger");
    expect(await badger.output("find .local/lib -mindepth 1")).toBe("");
    await output(`${oldCli} add badger ${oldArchive}`);
  });

  test("is upgraded after all nodes have stopped, with its tasks and edits", async () => {
    const [rabbit, otter, badger] = logins();
    const idsOf = async (cli?: string) =>
      (await nodesOf(rabbit, cli)).map(({ id }) => id).toSorted();
    const ids = await idsOf(oldCli);
    await otter.output(`sed -i 's/^OOMPolicy=.*/Environment=SITE=lab/' ${unit}`);
    const ends = [];
    for (const { name, ada } of site().machines) ends.push(await startTask(rabbit, name, ada));
    for (const ada of [otter, badger]) await ada.output("systemctl --user stop blanket");
    await interrupt(first);

    const upgraded = await badger.run(
      "/mnt/archives/next/bin/blanket upgrade --self otter --watch 0s",
    );
    expect(upgraded).toMatchObject({ code: 0, err: expect.not.stringContaining("drop-in") });
    expect(upgraded.out).toMatch(
      /^otter: otter runs \S+-next instead of 0\.3\.0.*\nthis machine: badger runs \S+-next/,
    );
    await output(`blanket add --self ${next}`);
    for (const end of ends) expect(await end()).toBe(7);
    expect(await idsOf()).toEqual(ids);
    expect((await nodesOf(rabbit)).map(({ state }) => state)).toEqual(["alive", "alive", "alive"]);
    expect(await otter.output(`cat ${unit}`)).toMatch(/ERROR_FILE.*OOMPolicy=continue.*SITE=lab/s);
  });

  test("does not go back to 0.3.0", async () => {
    const refusal = saying(/0\.3\.0\S+ (?:which )?is older than 0\.5\.0/);
    for (const command of ["upgrade --rollback -y", "upgrade --rollback otter"])
      expect(await run(`blanket ${command}`)).toMatchObject({ code: 1, err: refusal });
    for (const command of ["upgrade otter", "add otter"])
      expect(await run(`blanket ${command} ${oldArchive}`)).toMatchObject({
        code: 2,
        err: refusal,
      });
    expect(await versionOn(logins()[1])).toMatch(/-next$/);
  });
});

describe("a cluster that goes through 0.5.0", () => {
  const site = useMachines(["rabbit", "otter"]);
  const logins = () => site().machines.map(({ ada }) => ada);
  const run = (command: string) => logins()[0].run(command);
  const output = (command: string) => logins()[0].output(command);
  const releaseCli = "/mnt/archives/release/bin/blanket";
  let next: string;

  test("is upgraded node by node, twice", async () => {
    const [rabbit, otter] = logins();
    next = `--archive ${site().archiveWith("next")}`;
    await provide(site().archives, "0.5.0", "release");
    await startOldNode(site().archives, rabbit);
    await output(`${oldCli} add otter ${oldArchive}`);
    const end = await startTask(rabbit, "otter", otter);
    await output(`${releaseCli} add --self`);
    await output(`${releaseCli} upgrade -y --watch 0s`);
    expect(await run("blanket upgrade --rollback otter")).toMatchObject({ code: 1 });
    expect(await versionOn(otter)).toMatch(/^0\.5\.0/);
    // A host whose name has become fully qualified keeps its installation.
    await site().machines[1].root.output("hostname otter.lab.example");
    const upgraded = await run(`blanket upgrade -y --watch 0s ${next}`);
    expect(upgraded).toMatchObject({ code: 0, err: expect.not.stringContaining("drop-in") });
    expect(upgraded.out.match(/-next instead of 0\.5\.0/g)).toHaveLength(2);
    expect(await end()).toBe(7);
    await otter.output("cp /bin/echo .local/bin/mine");
    expect(await output("blanket run -t node:otter --follow -- mine found")).toBe("found");
  });

  test("the archive of 0.5.0 needs consent at a terminal", async () => {
    const [rabbit, otter] = logins();
    for (const [answer, version] of [
      ["n", /-next$/],
      ["y", /^0\.5\.0/],
    ] as const) {
      const command = "blanket upgrade otter --watch 0s --archive /mnt/archives/release.tar.gz";
      const upgrade = rabbit.start(command, { terminal: true });
      await eventually("it asks", () => upgrade.out().includes("Go back to it?"));
      upgrade.child.stdin?.write(`${answer}\n`);
      const { code, out } = await upgrade.ended;
      expect(await versionOn(otter), out).toMatch(version);
      expect(code === 0).toBe(answer === "y");
    }
  });

  test("the commands of 0.5.0 work on a new host", async () => {
    const [, otter] = logins();
    const upgrade = `${releaseCli} upgrade otter --watch 0s`;
    expect(await output(`${upgrade} ${next}`)).toMatch(/runs \S+-next instead of/);
    expect(await output(`${releaseCli} add otter --slots 5`)).toMatch(/was restarted/);
    expect(await run(`${upgrade} ${oldArchive}`)).toMatchObject({ code: 1 });
    expect(await output(`${upgrade} --rollback`)).toMatch(/runs 0\.5\.0/);
    await output(`${upgrade} ${next}`);
    await output(`${releaseCli} uninstall otter`);
    expect(await otter.output("find .local/lib -mindepth 1")).toBe("");
  });
});

describe("a shared home whose first node runs 0.3.0", () => {
  const site = useMachines(["rabbit", "otter", "badger"], { sharedHome: true });

  test("no other machine starts on its data", async () => {
    const [{ ada }] = site().machines;
    const next = `--archive ${site().archiveWith("next")}`;
    const first = await startOldNode(site().archives, ada);
    const [{ id }] = await nodesOf(ada, oldCli);
    expect(await ada.run(`blanket add --new badger ${next}`)).toMatchObject({
      code: 0,
      out: saying(/badger has founded/),
      err: saying(/share\/blanket-badger\./),
    });
    await ada.output("blanket uninstall badger --purge -y; rm -r .config/blanket");
    await interrupt(first);
    ada.start("blanket node", { terminal: true });
    await eventually("rabbit serves", () => ada.output("blanket token"));
    // As the older node has left it.
    await ada.output("rm .local/share/blanket/machine.json");
    expect(await ada.run(`blanket add otter ${next}`)).toMatchObject({
      code: 0,
      err: saying(/share\/blanket-otter\./),
    });
    expect(await ada.output("ls .local/share/blanket")).not.toContain("machine.json");
    expect(await ada.output(`blanket add --self ${next}`)).toMatch(/rabbit is now managed/);
    expect(await nodesOf(ada)).toContainEqual(expect.objectContaining({ id, name: "rabbit" }));
  });
});
