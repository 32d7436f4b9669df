/**
 * Goal: a cluster from the README's commands lasts through power cuts, upgrades and a retirement.
 * Method: three machines with real systemd, logind and sshd that share one home.
 */
import { describe, expect, test } from "vitest";

import { eventually } from "../support/eventually.ts";
import { useMachines } from "../support/hosts/use-machines.ts";

const smoke = { tags: ["smoke"] };
const saying = (pattern: RegExp) => expect.stringMatching(pattern);
const names = ["rabbit", "otter", "badger"];

describe("three machines that share a home", () => {
  const site = useMachines(names, { sharedHome: true });
  const machine = (name: string) => site().machines[names.indexOf(name)];
  const run = (command: string) => machine("rabbit").ada.run(command);
  const output = (command: string) => machine("rabbit").ada.output(command);
  const nodes = async () => JSON.parse(await output("blanket ls nodes --json"));
  const byName = async (read) =>
    Object.fromEntries((await nodes()).map((node) => [node.name, read(node)]));
  const builds = () => byName(({ build }) => build.hash);
  const allAre = (value: unknown) => Object.fromEntries(names.map((name) => [name, value]));
  const untilAllAlive = () =>
    eventually(
      "all are alive",
      async () => (await nodes()).filter(({ state }) => state === "alive").length === 3,
      120_000,
    );
  const exitCodeOf = async (id: string) =>
    JSON.parse(await output(`blanket wait ${id}; blanket show ${id} --json`)).exitCode;
  /** Returns the id of a task that ends with code 7 once the file exists. */
  async function startTask(name: string, gate: string): Promise<string> {
    const script = `touch ~/${gate}.${name}; until [ -e ~/${gate} ]; do sleep 0.2; done; exit 7`;
    const id = await output(`blanket run -q -t node:${name} -- '${script}'`);
    await eventually("it runs", () => output(`ls ${gate}.${name}`));
    return id;
  }

  test("add makes a managed cluster from a node in a terminal", smoke, async () => {
    await output(`mkdir -p work/task-types; echo 'command = "true"' >work/task-types/mine.toml`);
    const node = machine("rabbit").ada.start(
      "cd work; CUDA_VISIBLE_DEVICES=2 blanket node --slots 3 --tags first",
      { terminal: true },
    );
    await eventually("rabbit serves", () => output("blanket token"));
    const [{ id }] = await nodes();
    const task = await startTask("rabbit", "added");

    expect(await run("blanket add --self otter badger")).toMatchObject({
      code: 0,
      out: saying(/rabbit is now managed.*\n.*has joined.*\n.*has joined/),
      err: saying(
        /otter: its unit is blanket-otter.*share\/blanket-otter\.[^]*two of them must be on.*--sleeps/,
      ),
    });
    await node.ended;
    await output("touch added");
    expect(await exitCodeOf(task)).toBe(7);
    expect(await byName((each) => each)).toMatchObject({
      rabbit: { id, slots: { total: 3 }, tags: expect.arrayContaining(["first"]) },
      otter: {
        tags: expect.not.arrayContaining(["first"]),
        installation: { destination: "otter" },
      },
    });
    expect((await byName(({ types }) => types)).rabbit).toHaveProperty("mine");
    const mask = "blanket run -t node:rabbit --follow -- printenv CUDA_VISIBLE_DEVICES";
    expect(await output(mask)).toBe("2");
  });

  test("all three return after a power cut, each with its own data", smoke, async () => {
    const before = await byName(({ id }) => id);
    await Promise.all(site().machines.map((each) => each.powerCut()));
    await Promise.all(site().machines.map((each) => each.boot()));
    // Nobody logs in as ada on the other two, so only lingering can start their nodes.
    await untilAllAlive();
    expect(await byName(({ id }) => id)).toEqual(before);
    const { ada } = machine("otter");
    const running = "systemctl --user list-units --plain --no-legend 'blanket*' | cut -d' ' -f1";
    expect(await ada.output(running)).toBe("blanket-otter.service");
    expect(await ada.run("~/.local/bin/blanket node --http 0 --listen 127.0.0.1:0")).toMatchObject({
      err: saying(/rabbit/),
    });
  });

  test("one upgrade moves all three under running tasks, and repairs a unit", smoke, async () => {
    const unit = ".config/systemd/user/blanket-otter.service";
    await output(`sed -i 's/^OOMPolicy=.*/Nice=1/' ${unit}`);
    const tasks = [];
    for (const name of names) tasks.push(await startTask(name, "upgraded"));
    const upgraded = await run(
      `blanket upgrade -y --watch 0s --archive ${site().archiveWith("next")}`,
    );
    expect(upgraded).toMatchObject({
      code: 0,
      err: saying(/otter +otter +0\S+ +\S+-next\n(?:.*\n)?rabbit +this machine/),
    });
    expect(upgraded.out.match(/-next instead of .* has run a test task/g)).toHaveLength(3);
    await eventually(
      "rabbit has heard",
      async () => expect(await builds()).toEqual(allAre("next")) ?? true,
    );
    expect(await output(`grep -E '^(OOM|Nice)' ${unit}`)).toBe("OOMPolicy=continue\nNice=1");
    await output("touch upgraded");
    for (const id of tasks) expect(await exitCodeOf(id)).toBe(7);
  });

  test(
    "a build that crashes after 8 s stops at the first host, which goes back",
    smoke,
    async () => {
      const late = site().archiveWith(
        "late",
        'setTimeout(() => { throw new Error("too late"); }, 8000);',
      );
      expect(await run(`blanket upgrade -y --archive ${late}`)).toMatchObject({
        code: 1,
        err: saying(
          /failed: with \S+-late, .*too late.*back on \S+-next\.\n.*Not tried: \w+, this/,
        ),
      });
      await untilAllAlive();
      expect(await builds()).toEqual(allAre("next"));
    },
  );

  test("an earlier host is checked again, and --rollback takes back only that one", async () => {
    const code =
      'setInterval(() => process.getBuiltinModule("fs").existsSync("/tmp/crash") && process.exit(1), 200);';
    const upgrade = machine("rabbit").ada.start(
      `blanket upgrade otter badger --watch 5s --archive ${site().archiveWith("later", code)}`,
    );
    await eventually("otter is done", () => upgrade.out().includes("otter runs"), 120_000);
    await machine("otter").ada.output("touch /tmp/crash");
    expect(await upgrade.ended).toMatchObject({
      code: 1,
      err: saying(/badger: failed: .*otter has stopped or restarted.*--rollback/),
    });
    const back = await run("blanket upgrade --rollback -y --watch 0s");
    expect(back).toMatchObject({ code: 0, out: saying(/^otter: otter runs \S+-next .*\n$/) });
    await untilAllAlive();
    expect(await builds()).toEqual(allAre("next"));
    expect(await run("blanket upgrade --rollback otter")).toMatchObject({
      code: 1,
      err: saying(/no previous version/),
    });
  });

  test("upgrade names an older release, other builds, and data that cannot go back", async () => {
    const older = site().archiveWith("older", "", { time: 1 });
    expect(await run(`blanket upgrade otter --dry-run --archive ${older}`)).toMatchObject({
      code: 0,
      out: saying(/from \S+-next to \S+-older/),
      err: saying(/-older is older than the installed/),
    });
    const newer = site().archiveWith("newer", "", { schema: 2 });
    expect(await run(`blanket upgrade otter --watch 0s --archive ${newer}`)).toMatchObject({
      code: 0,
      err: saying(/on another build: .*rabbit \(\S+-next\)/),
    });
    expect((await run("blanket doctor")).out).toMatch(/otter.*-newer/);
    expect(await run("blanket upgrade --rollback otter")).toMatchObject({
      code: 1,
      err: saying(/store schema 2, and \S+-next reads only 1/),
    });
  });

  test("a removed machine stays out after two reboots", smoke, async () => {
    const badger = machine("badger");
    await badger.powerCut();
    const isDead = async () => (await byName(({ state }) => state)).badger === "dead";
    await eventually("it is missed", isDead, 120_000);
    const removed = await run("blanket rm node badger -y");
    expect(removed.out + removed.err).toMatch(/secret/);
    for (const isLast of [false, true]) {
      await badger.boot();
      const state = "systemctl --user show --value -p ActiveState blanket-badger";
      const hasGivenUp = async () => (await badger.ada.output(state)) === "failed";
      await eventually("systemd gives up", hasGivenUp, 120_000);
      expect(await nodes()).toHaveLength(2);
      if (!isLast) await badger.powerCut();
    }
  });

  test("add lets it join again, and uninstall leaves the command to the others", async () => {
    expect(await run("blanket add badger")).toMatchObject({ code: 0, out: saying(/again/) });
    await untilAllAlive();
    await output("blanket uninstall");
    expect(await machine("otter").ada.output(".local/bin/blanket ls nodes")).toMatch(
      /badger +alive/,
    );
    expect(await output("ls .config/systemd/user | xargs")).toBe(
      "blanket-badger.service blanket-otter.service default.target.wants",
    );
  });
});

describe("a cluster without a local node", () => {
  const site = useMachines(names, { sharedHome: true });

  test("add --new founds it on local disks, despite the settings of interactive logins", async () => {
    const [{ ada }, ...hosts] = site().machines;
    const archive = `--archive ${site().archiveWith("first")} --prefix /var/tmp/blanket`;
    const interactive =
      "RemoteCommand tmux\\nRequestTTY force\\nExitOnForwardFailure yes\\nLocalForward 22 localhost:1";
    await ada.output(`printf 'Host otter\\n${interactive}\\n' >.ssh/config`);
    const files = "find . /var/tmp | grep -v ^./.cache | sort";
    const before = await hosts[1].ada.output(files);
    await ada.output(`blanket add --new otter badger ${archive} --dry-run --ssh 'ssh -p 22'`);
    expect(await hosts[1].ada.output(files)).toBe(before);

    expect(await ada.run(`blanket add --new otter badger ${archive}`)).toMatchObject({
      code: 0,
      out: saying(/otter has founded a cluster.*\n.*badger has joined/),
      err: saying(/Logged in as ada/),
    });
    expect(await ada.output("blanket run -t node:badger --follow -- pwd")).toMatch(
      /^\/var\/tmp\/blanket\/data\/results\//,
    );
    expect(await ada.output("du -sm .local | cut -f1")).toBe("1");

    // Only rabbit, which has no node, has this program and the directory /tmp/project.
    await ada.output("mkdir /tmp/project; cp /bin/echo /tmp/project/mine");
    const mine = "PATH=$PATH:/tmp/project blanket run --follow -- mine found";
    expect((await ada.run(`cd /tmp/project; ${mine}`)).err).toMatch(/install mine on \w+, /);
    expect((await ada.run(mine)).err).toContain("--here --detach");
    await ada.output("cp /tmp/project/mine .local/bin");
    expect(await ada.output(mine)).toBe("found");

    const ids = `blanket ls nodes --json -u ssh://badger | grep '"id"' | sort`;
    const known = await ada.output(ids);
    await ada.output("blanket uninstall otter");
    await hosts[1].ada.output(".local/bin/blanket ps -u ssh://badger");
    const again = `blanket add otter ${archive.replace(/ --prefix.*/, "")} -u ssh://badger`;
    const both = await Promise.all([ada.run(again), ada.run(again)]);
    expect(both).toMatchObject([{ code: 0 }, { code: 0 }]);
    expect(both[0].err + both[1].err).toMatch(/waiting for another add/);
    expect(await ada.output(ids)).toBe(known);
    await ada.output("blanket uninstall badger --purge -y");
    expect(await ada.output("ls .local/lib")).toBe("blanket-otter");
    await ada.output("blanket uninstall otter --purge -y");
    expect(await hosts[0].ada.output("ls -A .local/lib /var/tmp")).not.toContain("blanket");
  });

  test("machines that are added at once choose separate places, and add suggests --self", async () => {
    const [{ ada }] = site().machines;
    await ada.output("rm -r .config/blanket");
    ada.start("blanket node", { terminal: true });
    await eventually("rabbit serves", () => ada.output("blanket token"));
    const archive = `--archive ${site().archiveWith("second")}`;
    expect(await ada.run(`blanket add otter badger ${archive}`)).toMatchObject({
      code: 0,
      err: saying(/rabbit will not start again after a reboot; `blanket add --self`/),
    });
    expect(await ada.run(`blanket add otter badger ${archive}`)).toMatchObject({
      out: saying(/already in.*\n.*already in/),
      err: expect.not.stringContaining("PATH"),
    });
    expect(await ada.run(`blanket upgrade ${archive}`)).toMatchObject({ code: 0 });
    await site().machines[1].root.output("hostname otter.lab.example");
    expect(await ada.output(`blanket upgrade otter ${archive}`)).toMatch(/already runs/);
  });
});
