/**
 * Goal: `add` installs services that systemd runs, and `upgrade` restarts them under running tasks.
 * Method: a release archive, a system service and a user service under a real systemd, in QEMU.
 */
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";

import { expect, test } from "vitest";

import { archiveWith } from "../support/hosts/ssh-hosts.ts";
import { skipUnless } from "../support/needs.ts";
import { boot, canBoot } from "../support/vm/machine.ts";

/** In place of ssh, this runs the command as the user that the host is named after. */
const login = `#!/bin/sh
home=/home/$1; [ $1 = ada ] || home=/
exec setpriv --reuid $1 --regid $1 --clear-groups env -i HOME=$home PATH=/usr/bin sh -c "$2"`;

const script = `export PATH=/usr/bin BLANKET_URL=http://127.0.0.1:9773 HOME=/tmp
rm /usr/bin/node
mkdir -p /opt /home/ada /run/user/1000
for each in /opt /home/ada; do mount -t tmpfs -o mode=755 none $each; done
chown ada:ada /home/ada /run/user/1000
systemctl start journald.service user.service
b() { /first/bin/blanket "$@" 2>&1; }
b node --name first --http 9773 --listen 127.0.0.1:9774 >/dev/null &
until b token >/dev/null; do sleep 1; done

host=$(cat /host)
[ $host = root ] && scope=--system || scope=--user
ctl() { sh /login $host "XDG_RUNTIME_DIR=/run/user/1000 systemctl $scope $*"; }
there() { b "$@" $host --ssh 'sh /login' $([ $host = ada ] || echo --system); }
there add --name $host --archive /first.tar.gz || exit
echo "$host is $(ctl is-enabled blanket) and $(ctl is-active blanket)"
id=$(b run -q -t node:$host -- "until [ -e /$host.go ]; do sleep 1; done; exit 7")
until b show $id | grep -q RUNNING; do sleep 1; done
there upgrade --archive /next.tar.gz
there upgrade --archive /broken.tar.gz
: >/$host.go
b wait $id
there uninstall --purge -y
echo "$host is $(ctl is-active blanket) afterwards"`;

const files = {
  "/login": login,
  "/script": script,
  "/etc/hostname": "vm\n",
  "/etc/passwd":
    "root:x:0:0::/:/bin/sh\nblanket:x:900:900::/var/lib/blanket:/bin/sh\nada:x:1000:1000::/home/ada:/bin/sh\n",
  "/etc/group": "root:x:0:\nblanket:x:900:\nada:x:1000:\n",
  "/var/lib/systemd/linger/ada": "",
  "/etc/systemd/user/default.target": "[Unit]\nDescription=default\n",
  "/etc/systemd/user/basic.target": "[Unit]\nDescription=basic\n",
  "/etc/systemd/system/multi-user.target": "[Unit]\nDescription=multi-user\n",
  "/etc/systemd/system/user.service":
    "[Service]\nType=notify\nUser=ada\nDelegate=yes\nEnvironment=XDG_RUNTIME_DIR=/run/user/1000\nExecStart=/lib/systemd/systemd --user\n",
  "/etc/systemd/system/journald.service":
    "[Service]\nType=notify\nStandardOutput=null\nExecStart=/lib/systemd/systemd-journald\n",
  "/etc/systemd/system/test.service": [
    "[Unit]\nSuccessAction=reboot-immediate\nFailureAction=reboot-immediate",
    "[Service]\nExecStart=/bin/sh /script\nStandardOutput=file:/dev/console\nStandardError=inherit\n",
  ].join("\n"),
};

const programs =
  `sh bash env sed find basename dirname dd sleep cat systemctl journalctl id readlink date
  uname getconf getent df mkdir ls grep rm rmdir head tail tar gzip diff mv mount chown setpriv
  /lib/systemd/systemd-journald`.split(/\s+/);

skipUnless(canBoot(), "needs x64, qemu-system-x86, cpio and systemd");

test.concurrent.for(["root", "ada"])(
  "the service of %s is installed, upgraded, rolled back and removed",
  { timeout: 1_800_000 },
  async (host, { onTestFinished }) => {
    const directory = mkdtempSync(join(tmpdir(), "blanket-vm-"));
    onTestFinished(() => rmSync(directory, { recursive: true }));
    const builds = { first: "", next: "", broken: 'throw new Error("a bad build");' };
    const archives = Object.entries(builds).map(([name, code]) => [
      `/${name}.tar.gz`,
      archiveWith(directory, name, code),
    ]);
    const copies = { ...Object.fromEntries(archives), "/first": join(directory, "first") };
    const machine = { programs, copies, files: { ...files, "/host": host } };
    const output = await boot(directory, machine, 1_700_000);
    const steps = [
      `${host} has joined the cluster, and has run a test task`,
      `${host} is enabled and active`,
      `${host} runs \\S+-next`,
      `did not start.*back on \\S+-next\\.\\s+blanket`,
      `on ${host} .*exit 7`,
      `${host} is uninstalled`,
      `${host} is inactive afterwards`,
    ];
    expect(output).toMatch(new RegExp(steps.join("[^]*")));
    expect(output).not.toContain("detached");
    // A user may have no access to the journal.
    if (host === "root") expect(output).toContain("a bad build");
  },
);
