/**
 * Goal: `add` copes with unusual networks, services and clones, or says why it cannot.
 * Method: machines with real systemd, logind and sshd.
 */
import { describe, expect, test } from "vitest";

import { eventually } from "../support/eventually.ts";
import type { Login } from "../support/hosts/systemd-machines.ts";
import { useMachines } from "../support/hosts/use-machines.ts";

const saying = (pattern: RegExp) => expect.stringMatching(pattern);
const failing = (pattern: RegExp) => ({ code: 1, err: saying(pattern) });
const nodesOf = async (ada: Login) => JSON.parse(await ada.output("blanket ls nodes --json"));
const untilServing = (ada: Login) => eventually("it serves", () => ada.output("blanket token"));

/** Gives ada root through ssh, with the variable that sudo sets. */
const sudo = `#!/bin/bash
shift
exec ssh -T root@127.0.0.1 "SUDO_USER=ada $(printf '%q ' "$@")"`;

describe("machines with only IPv6", () => {
  const site = useMachines(["rabbit", "otter", "badger"]);
  const run = (command: string) => site().machines[0].ada.run(command);
  const output = (command: string) => site().machines[0].ada.output(command);
  let archive: string;
  let broken: string;

  test("add --self takes over a unit of `service install`, or starts it again", async () => {
    for (const { host, root } of site().machines) {
      host.run("ip -4 address flush dev eth0");
      await root.output("sed -i /^10.77/d /etc/hosts");
    }
    const [{ ada }] = site().machines;
    archive = `--archive ${site().archiveWith("first")}`;
    broken = `--archive ${site().archiveWith("broken", 'throw new Error("a bad build");')}`;
    await output("loginctl enable-linger; blanket service install --user");
    await output("systemctl --user enable --now blanket");
    await untilServing(ada);
    const [{ id }] = await nodesOf(ada);

    expect(await run(`blanket add --self ${broken}`)).toMatchObject(failing(/a bad build/));
    expect(await nodesOf(ada)).toMatchObject([{ id }]);
    expect(await run(`blanket add --self ${archive}`)).toMatchObject({
      code: 0,
      out: saying(/rabbit is now managed/),
      err: expect.not.stringContaining("drop-in"),
    });
    expect(await nodesOf(ada)).toMatchObject([{ id, build: { hash: "first" } }]);
  });

  test("a build that throws at once shows its error, although the journal is closed", async () => {
    const [, { ada }] = site().machines;
    expect(await run(`blanket add otter ${broken}`)).toMatchObject(failing(/start: .*a bad build/));
    expect((await ada.run("journalctl --user -u blanket")).out).not.toContain("a bad build");
    expect(await ada.output("find . -path '*blanket*'")).toBe("");
  });

  test("a user with sudo adds a system service on another disk, and can log in to it", async () => {
    const [, { root }] = site().machines;
    await root.output(`cat >/usr/local/bin/sudo <<'END'\n${sudo}\nEND\nchmod +x /usr/local/bin/*`);
    expect(await run(`blanket add otter --system --prefix /srv/node ${archive}`)).toMatchObject({
      code: 0,
      out: saying(/has joined the cluster, and has run a test task/),
      err: expect.not.stringMatching(/loopback|cannot connect/),
    });
    expect(await output("blanket run -t node:otter --follow -- 'id -un; pwd'")).toMatch(
      /^blanket\n\/srv\/node\/data\//,
    );
    expect(await run("blanket login ssh://otter")).toMatchObject({ code: 0 });
    await output("rm .config/blanket/contexts*");
  });

  test("a host joins through any member, and add warns if it has no outer address", async () => {
    const [rabbit, otter, badger] = site().machines;
    const block = (verb: string, { address6 }: typeof rabbit) =>
      badger.host.run(`ip -6 rule ${verb} to ${address6} ipproto tcp dport 8774 prohibit`);
    block("add", rabbit);
    block("add", otter);
    const add = `blanket add badger ${archive}`;
    expect(await run(`${add} --dry-run`)).toMatchObject(failing(/cannot connect .*fd77::/));
    block("delete", otter);
    expect(await run(`${add} --dry-run`)).toMatchObject({ code: 0 });
    await badger.ada.output(
      `mkdir -p .config/blanket; echo 'listen = ["[::1]:8774"]' >.config/blanket/blanket.toml`,
    );
    expect(await run(add)).toMatchObject({ code: 0, err: saying(/no address but loopback/) });
  });

  test("--purge deletes a prefix, but no directory that a unit was given by hand", async () => {
    const [, otter, { ada }] = site().machines;
    await ada.output(
      "mkdir mine; sed -i 's,BLANKET_DATA=.*,BLANKET_DATA=/home/ada/mine,' .config/systemd/user/blanket.service",
    );
    expect(await run("blanket uninstall otter badger --purge -y")).toMatchObject({
      ...failing(/badger: failed: its unit chooses \/home\/ada\/mine/),
      out: saying(/otter is uninstalled/),
    });
    expect(await otter.root.output("find /opt /srv -mindepth 1")).toBe("");
  });
});

describe("clones with one machine id that share a home", () => {
  const site = useMachines(["rabbit", "otter"], { sharedHome: true });

  test("the second is refused, and cannot touch the first one's data", async () => {
    const [{ ada }, otter] = site().machines;
    await otter.root.output(`echo ${await ada.output("cat /etc/machine-id")} >/etc/machine-id`);
    const archive = `--archive ${site().archiveWith("first")}`;
    const refused = failing(/it has the machine id of rabbit/);
    ada.start("blanket node", { terminal: true });
    await untilServing(ada);
    expect(await ada.run(`blanket add otter ${archive}`)).toMatchObject(refused);
    await ada.output(`blanket add --self ${archive}`);
    for (const command of [`add ${archive}`, `upgrade ${archive}`, "uninstall --purge -y"])
      expect(await ada.run(`blanket ${command} -- otter`)).toMatchObject(refused);
    expect(await ada.output("blanket run --follow -- uname -n")).toBe("rabbit");
  });

  test("a machine that is renamed while its node runs keeps its installation", async () => {
    const [{ ada, root }] = site().machines;
    await root.output("hostname hare");
    expect(await ada.run("blanket uninstall")).toMatchObject({ code: 0 });
  });
});
