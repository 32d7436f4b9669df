/**
 * Goal: a reader who follows docs/home.md has their cron jobs in Blanket, hears of a failure, and
 * can restore the backup.
 * Method: bash runs the guide against a real node in a temporary home directory. A local server
 * stands in for ntfy, and scripts stand in for crontab, systemctl and loginctl. The last step
 * listens on the network, so only test/faults/home.test.ts follows it.
 *
 * @module-tag smoke
 */
import { existsSync, mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";

import { expect, onTestFinished, test } from "vitest";

import { eventually } from "../support/eventually.ts";
import { checkout } from "../support/fault-tree.ts";
import { follow, stepsOf } from "../support/guide.ts";
import { isAlive } from "../support/keeper.ts";
import { freePort, killKeeper, removeAll } from "../support/node.ts";
import { openTerminal } from "../support/printed-commands.ts";
import { startHttpReceiver } from "../support/receivers.ts";
import { tempDirectory } from "../support/temp-directory.ts";

const scripts = {
  "sync-photos": 'echo "copied 12 photos"',
  crontab: "case $1 in -l) cat ~/spool ;; -r) rm ~/spool ;; *) exit 2 ;; esac",
  loginctl: '[ "$*" = enable-linger ]',
  // Starts what the installed unit says. No cgroup is delegated here, so that variable is left out.
  systemctl: `[ "$*" = "--user enable --now blanket" ] || exit 2
    unit=~/.config/systemd/user/blanket.service
    variables=$(sed -n '/CGROUP_DELEGATED/d; s/^Environment=//p' $unit)
    env $variables $(sed -n 's/^ExecStart=//p' $unit) >> ~/node.log 2>&1 &
    echo $! > ~/node.pid`,
};

test("the guide leads from a crontab to alerts and a backup", { timeout: 120_000 }, async () => {
  const phone = await startHttpReceiver();
  onTestFinished(() => phone.close());
  const home = await tempDirectory();
  const data = join(home, ".local/share/blanket");
  const shell = await openShell(home, phone.url);
  onTestFinished(async () => {
    await powerOff(home, data);
    await removeAll(home);
  });
  const steps = stepsOf("docs/home.md");
  const followSection = (number) =>
    follow(
      shell,
      steps.filter(({ section }) => section.startsWith(`${number}. `)),
    );
  const phoneShows = (pattern) =>
    eventually(`the phone shows ${pattern}`, () =>
      phone.requests.map(messageOf).some((message) => pattern.test(message)),
    );
  expect(steps.filter(({ section }) => !/^[1-79]\. /.test(section))).toEqual([]);

  await followSection(1);
  const config = readFileSync(join(home, ".config/blanket/blanket.toml"), "utf8");
  expect(config.match(/https?:\/\/[^/]+/g)).toEqual([phone.url]);
  await followSection(2);
  await followSection(3);
  expect(existsSync(join(home, "spool"))).toBe(false);

  await followSection(4);
  await phoneShows(/Sync photos.* failed: exit code 126[^]*Permission denied/);
  expect(phone.requests.map(messageOf).join("\n")).not.toContain("copied 12 photos");

  await followSection(5);
  await powerOff(home, data);
  await shell.run("systemctl --user enable --now blanket");
  await shell.run("until blanket ps > /dev/null 2>&1; do sleep 0.2; done");
  await shell.run('blanket schedule run "$JOB" --wait');
  await phoneShows(/Sync photos.* recovered/);

  await followSection(6);
  expect(readdirSync(join(home, "backups"))).toEqual([
    "blanket.toml",
    "crontab.txt",
    "home.backup",
  ]);

  await powerOff(home, data);
  rmSync(data, { recursive: true });
  await followSection(2);
  await followSection(7);
  expect(await shell.run("blanket ps -s failed")).toContain("sync-photos");
  expect(await shell.run('blanket logs "$JOB"')).toBe("copied 12 photos\n");
  expect(await shell.run('blanket schedule run "$JOB" --follow')).toBe("copied 12 photos\n");
});

async function openShell(home: string, phoneUrl: string) {
  const bin = join(home, "bin");
  mkdirSync(bin);
  for (const [name, script] of Object.entries(scripts)) {
    writeFileSync(join(bin, name), `#!/bin/sh\n${script}\n`, { mode: 0o755 });
  }
  writeFileSync(join(home, "spool"), "# Sync photos\n30 2 * * * $HOME/bin/sync-photos\n");
  const shell = openTerminal({
    cwd: home,
    env: {
      HOME: home,
      PATH: `${bin}:${join(checkout, "bin")}:/usr/bin:/bin`,
      BLANKET_HTTP: `127.0.0.1:${await freePort()}`,
      BLANKET_LISTEN: "127.0.0.1:0",
    },
    // With `set -e`, every command of a fence must succeed, not only the last.
    rewrite: (commands) => `set -e\n${commands.replaceAll("https://ntfy.sh", phoneUrl)}`,
  });
  // A stand-in that cannot run, as on a noexec mount, would let the machine's own program run.
  for (const name of Object.keys(scripts)) {
    expect(await shell.run(`test -x ~/bin/${name}; command -v ${name}`)).toBe(`${bin}/${name}\n`);
  }
  return shell;
}

/** Kills the node and its keeper without warning. */
async function powerOff(home: string, data: string) {
  const pidFile = join(home, "node.pid");
  if (!existsSync(pidFile)) return;
  const pid = Number(readFileSync(pidFile, "utf8"));
  rmSync(pidFile);
  if (isAlive(pid)) process.kill(pid, "SIGKILL");
  await eventually("the node is gone", () => !isAlive(pid));
  await killKeeper(data);
}

/** The title and the text of an ntfy request. The title is encoded as in RFC 2047. */
function messageOf({ headers, body }) {
  const title = Buffer.from(headers.title.split("?")[3], "base64").toString();
  return `${title}\n${body}`;
}
