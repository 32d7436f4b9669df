/**
 * Goal: `add`, `upgrade` and `uninstall` do all of their work on a host or none, and say why.
 * Method: Debian's sshd on machines of namespaces that have neither Node.js nor systemd.
 */
import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";

import { afterAll, afterEach, beforeAll, describe, expect, test } from "vitest";

import { clusterOf, formatClusterFile } from "../../src/contract/config/cluster.ts";
import { sha256 } from "../../src/node/sha256.ts";
import { eventually } from "../support/eventually.ts";
import { archiveWith, startSshHosts } from "../support/hosts/ssh-hosts.ts";
import { needs, needsNamespaces } from "../support/needs.ts";

const smoke = { tags: ["smoke"] };
const saying = (pattern: RegExp) => expect.stringMatching(pattern);
const prefix = ".local/lib/blanket";

describe("machines over ssh", () => {
  needsNamespaces();
  needs("ssh", "fish");
  let directory: string;
  let site: Awaited<ReturnType<typeof startSshHosts>>;
  beforeAll(async () => {
    directory = mkdtempSync(join(tmpdir(), "blanket-ssh-"));
    site = await startSshHosts(directory, ["otter", "badger", "mole"]);
  });
  afterEach(() => site?.throwIfHung());
  afterAll(async () => {
    await site?.network.dispose();
    rmSync(directory, { recursive: true, force: true, maxRetries: 5 });
  });
  const json = async (...words: string[]) =>
    JSON.parse((await site.blanket(...words, "--json")).out);
  const submit = async (name: string, script: string) =>
    (await site.blanket("run", "-q", "-t", `node:${name}`, "--", script)).out.trim();
  /** Packing the checkout takes seconds, so the later tests use an archive. */
  let next: string;
  const nextArchive = () => ["--archive", (next ??= archiveWith(directory, "next", ""))];
  const hostOf = (name: string) =>
    site.blanket("run", "-t", `node:${name}`, "--follow", "--", "uname -n");
  const versionOf = (host: string) => site.on(host, `readlink ${prefix}/current`);
  const filesOf = (host: string) => site.on(host, "find . | sort");

  test("add joins two bare machines, although a third has no login", smoke, async () => {
    await site.on("otter", "! node --version; echo 'printf hello; umask 077' >.bashrc");
    await site.on("root@badger", "usermod --shell /usr/bin/fish ada");
    const added = await site.overSsh("add", "otter", "eve@mole", "badger", "--tags", "lab,far");
    await site.on("otter", "rm .bashrc");
    await site.on("root@badger", "usermod --shell /bin/bash ada");
    expect(added).toMatchObject({
      code: 1,
      err: saying(/eve@mole: failed: cannot log in.*denied/),
    });
    expect(added.out.match(/has joined the cluster, and has run a test task/g)).toHaveLength(2);
    expect(added.err).toMatch(/otter: .*will not survive a reboot/);
    expect(added.err).toMatch(/otter: .*\.local\/bin is not on the PATH/);
    for (const name of ["otter", "badger"])
      expect(await hostOf(name)).toMatchObject({ code: 0, out: `${name}\n` });
    expect(await site.on("otter", ".local/bin/blanket ls nodes")).toMatch(/badger .*lab,far/);

    expect((await site.blanket("doctor")).out).not.toMatch(/handshake|^bad/m);

    const token = (await site.blanket("token")).out.trim();
    const seen =
      "cat /proc/[0-9]*/cmdline /proc/[0-9]*/environ .config/blanket/* .local/share/blanket/node.log 2>/dev/null; :";
    expect(added.out + added.err + (await site.on("otter", seen))).not.toContain(
      token.slice(8, 48),
    );
  });

  test("upgrade keeps running tasks and their exit codes", smoke, async () => {
    const script = "until [ -e /home/ada/go ]; do sleep 0.2; done; exit 7";
    const tasks = [];
    for (const name of ["otter", "badger"]) tasks.push(await submit(name, script));
    for (const id of tasks)
      await eventually("it runs", async () => (await json("show", id)).state === "RUNNING");
    const unused = ".local/lib/blanket/0.0.1-old";
    await site.on("otter", `mkdir ${unused}; echo '{"build": "old"}' >${unused}/release.json`);
    expect(await site.overSsh("upgrade", "otter", "--dry-run", ...nextArchive())).toMatchObject({
      code: 0,
    });
    expect(await site.on("otter", `ls ${unused}`)).toBe("release.json");
    const upgraded = await site.overSsh(
      "upgrade",
      "otter",
      "badger",
      "--watch=0s",
      ...nextArchive(),
    );
    expect(upgraded).toMatchObject({
      code: 0,
      err: saying(/rerun/),
      out: saying(/otter runs .*-next.*\n.*badger runs/),
    });
    for (const name of ["otter", "badger"]) await site.on(name, "touch go");
    for (const id of tasks) {
      await site.blanket("wait", id);
      expect(await json("show", id)).toMatchObject({ state: "ERROR", exitCode: 7 });
    }
  });

  test("a build that cannot start is rolled back, and stops the upgrade", smoke, async () => {
    const archive = archiveWith(directory, "broken", 'throw new Error("a bad build");');
    expect(await site.overSsh("upgrade", "otter", "badger", "--archive", archive)).toMatchObject({
      code: 1,
      err: saying(/a bad build.*back on .*-next\.\n.*Not tried: badger/),
    });
    expect(await versionOf("otter")).toMatch(/-next$/);
    expect(await site.on("otter", `ls -A ${prefix}`)).not.toContain("broken");
    expect(await hostOf("otter")).toMatchObject({ code: 0, out: "otter\n" });
  });

  test("add again does nothing, or repairs", async () => {
    const again = async (...more: string[]) =>
      JSON.parse((await site.overSsh("add", "otter", "--json", ...nextArchive(), ...more)).out)
        .result;
    expect(await again()).toBe("unchanged");
    await site.on("otter", `pkill -9 -f '^blanket node'; rm ${prefix}/current/dist/node/start.js`);
    expect(await again()).toBe("repaired");
    expect(await site.overSsh("add", "otter", "--slots", "many", ...nextArchive())).toMatchObject({
      code: 1,
      err: saying(/slots/),
    });
    expect(await again("--slots", "3")).toBe("repaired");
    expect(await site.on("otter", "cat .config/blanket/blanket.toml")).toMatch(/slots = 3\ntags/);
    expect(await json("ls", "nodes")).toHaveLength(3);
  });

  test("uninstall keeps the data, upgrade waits for that node, and add brings it back", async () => {
    const idOf = async () =>
      (await json("ls", "nodes")).filter(({ name }) => name === "badger").map(({ id }) => id);
    const before = await idOf();
    await site.on("badger", ".local/bin/blanket uninstall");
    expect(
      await site.on(
        "badger",
        "find .local/bin .local/lib -mindepth 1; pgrep -u ada -f blanke[t] -c -x; :",
      ),
    ).toBe("0");
    expect(await site.overSsh("upgrade", "otter")).toMatchObject({
      code: 1,
      err: saying(/badger cannot be reached/),
    });
    expect(await site.overSsh("add", "badger", ...nextArchive())).toMatchObject({ code: 0 });
    expect(await idOf()).toEqual(before);
  });

  const fake = (name: string, script: string) =>
    `printf '#!/bin/sh\\n${script}\\n' >/usr/local/bin/${name}; chmod +x /usr/local/bin/${name}`;

  test.for([
    ["an old glibc", fake("getconf", "echo glibc 2.17"), /glibc 2\.17.*needs glibc 2\.28/],
    ["no libatomic", fake("ldconfig", "echo libc.so.6"), /install the package libatomic1/],
    ["a wrong clock", fake("date", 'exec /bin/date -d "1 hour" "$@"'), /clock is (1h|59m).* ahead/],
    [
      "another architecture",
      fake("uname", "[ $1 = -s ] && echo Linux || echo aarch64"),
      /--archive .*arm64/,
    ],
    ["a full disk", "mount -t tmpfs -o size=20M,mode=1777 none /home/ada", /has 20 MB free/],
    [
      "a home that runs no programs",
      "mount -t tmpfs -o noexec,mode=1777 none /home/ada",
      /does not start there.*denied/,
    ],
    ["a quota", fake("tar", "echo tar: Disk quota exceeded; exit 2"), /quota exceeded/],
    [
      "a port in use",
      "perl -MIO::Socket -e '$s = IO::Socket::INET->new(LocalPort => 8774, Listen => 1); fork or sleep 600' >/dev/null 2>&1",
      /port 8774 is in use.*`listen`/,
    ],
  ] as const)("add explains %s, and leaves nothing behind", async ([, fault, cause]) => {
    await site.on("root@mole", fault);
    const before = await filesOf("mole");
    const added = await site.overSsh("add", "mole", ...nextArchive());
    const after = await filesOf("mole");
    await site.on("root@mole", "rm -f /usr/local/bin/*; umount /home/ada; pkill -x perl; :");
    expect(added).toMatchObject({ code: 1, err: saying(cause) });
    expect(after).toBe(before);
  });

  test("add explains a blocked peer port and a taken name, and a dry run changes nothing", async () => {
    const before = await filesOf("mole");
    const mole = site.network.hosts[3];
    mole.run(
      "nft -f -",
      "table inet wall { chain out { type filter hook output priority 0; tcp dport 8774 drop; }; }",
    );
    const blocked = await site.overSsh("add", "mole", ...nextArchive());
    mole.run("nft delete table inet wall");
    expect(blocked).toMatchObject({
      code: 1,
      err: saying(/cannot connect .*10\.77\.0\.1:8774.*firewall/),
    });
    expect(await site.overSsh("add", "mole", ...nextArchive(), "--name", "otter")).toMatchObject({
      code: 1,
      err: saying(/already has a node named otter/),
    });
    expect(await site.overSsh("add", "mole", ...nextArchive(), "--dry-run")).toMatchObject({
      code: 0,
      out: saying(/would install a user service/),
    });
    expect(await filesOf("mole")).toBe(before);
  });

  test("add refuses a machine of another cluster, and a prefix that two machines share", async () => {
    const data = ".local/share/blanket";
    const text = formatClusterFile({ ...clusterOf(sha256, new Uint8Array(32)), seeds: [] });
    await site.on("mole", `mkdir -p ${data}; echo '${text}' >${data}/cluster.json`);
    expect(await site.overSsh("add", "mole", ...nextArchive())).toMatchObject({
      code: 1,
      err: saying(/another cluster/),
    });
    expect(await site.on("mole", `cat ${data}/*; rm -r .local`)).toBe(text.trim());
    await site.on("mole", "mkdir shared; echo otter >shared/machine");
    expect(await site.overSsh("add", "mole", ...nextArchive(), "--prefix=~/shared")).toMatchObject({
      code: 1,
      err: saying(/belongs to the machine otter/),
    });
    await site.on("mole", "rm -r shared");
  });

  test("a failed add keeps what else is in its directory", async () => {
    await site.on("mole", `mkdir -p ${prefix}/1-mine`);
    const before = await filesOf("mole");
    expect(await site.overSsh("add", "mole", ...nextArchive(), "--slots", "many")).toMatchObject({
      code: 1,
    });
    expect(await filesOf("mole")).toBe(before);
  });

  test("a host can add others, also after it was removed, and an interrupted add is finished by the next", async () => {
    await site.on(
      "otter",
      `cat >key <<'END'\n${readFileSync(join(directory, "key"), "utf8")}END\nchmod 600 key`,
    );
    const own = `ssh -i key -o StrictHostKeyChecking=no -o LogLevel=error`;
    const add = `.local/bin/blanket add 10.77.0.4 --ssh '${own}'`;
    await site.on("otter", `timeout -s INT 4 ${add}; :`);
    await eventually(
      "the first has ended",
      () => site.on("mole", "! pgrep -f 'service setu[p]|scrip[t]='"),
      60_000,
    );
    expect(await site.on("otter", add)).toMatch(/has joined|already in/);
    expect(await site.overSsh("uninstall", "mole")).toMatchObject({ code: 0 });
    expect(await site.blanket("rm", "node", "mole", "-y")).toMatchObject({ code: 0 });
    expect(await site.on("otter", add)).toMatch(/has joined/);
    expect(await hostOf("mole")).toMatchObject({ code: 0, out: "mole\n" });
    expect(await site.overSsh("uninstall", "mole", "--purge", "-y")).toMatchObject({ code: 0 });
  });

  test("--system runs the node as its own user, also behind a firewall, and --purge removes all", async () => {
    expect(await site.overSsh("add", "mole", ...nextArchive(), "--system")).toMatchObject({
      code: 1,
      err: saying(/needs root/),
    });
    const mole = site.network.hosts[3];
    mole.run(
      "nft -f -",
      "table ip wall { chain in { type filter hook input priority 0; tcp dport 8774 drop; }; }",
    );
    expect(await site.overSsh("add", "root@mole", ...nextArchive(), "--system")).toMatchObject({
      code: 0,
      err: saying(/cannot connect to 10\.77\.0\.4:8774/),
    });
    expect((await site.blanket("run", "-t", "node:mole", "--follow", "--", "id -un")).out).toBe(
      "blanket\n",
    );
    expect(await site.overSsh("uninstall", "root@mole", "--purge", "-y")).toMatchObject({
      code: 0,
    });
    expect(
      await site.on(
        "root@mole",
        "find /opt /usr/local/bin /var/lib/blanket /etc/blanket -mindepth 1; :",
      ),
    ).toBe("");
  });
});
