/**
 * Goal: an ssh:// address reaches a node that listens only on loopback, as the user who logs in.
 * Method: Debian's sshd on a machine of namespaces. Its node trusts only its own user, root.
 *
 * @module-tag smoke
 */
import { spawn } from "node:child_process";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";

import { afterAll, beforeAll, describe, expect, test } from "vitest";

import { launcher } from "../support/cli.ts";
import { eventually } from "../support/eventually.ts";
import { startHostNetwork } from "../support/hosts/network.ts";
import { startSshd } from "../support/hosts/ssh-hosts.ts";
import { needs, needsNamespaces } from "../support/needs.ts";
import { openTerminal, type Terminal } from "../support/printed-commands.ts";

describe("an ssh:// address", () => {
  needsNamespaces();
  needs("ssh", "pgrep");
  let cwd: string;
  let network: Awaited<ReturnType<typeof startHostNetwork<["laptop", "otter"]>>>;
  let shell: Terminal;
  beforeAll(async () => {
    cwd = mkdtempSync(join(tmpdir(), "blanket-ssh-"));
    network = await startHostNetwork(["laptop", "otter"]);
    const [laptop, otter] = network.hosts;
    const env = {
      ...process.env,
      PATH: `${dirname(launcher)}:${process.env["PATH"]}`,
      BLANKET_SSH: (await startSshd(cwd, [otter])).join(" "),
      BLANKET_CONTEXTS_FILE: join(cwd, "contexts.json"),
    };
    const node = ["env", "BLANKET_LOCAL_ACCESS=owner", launcher, "node", "--data", "data"];
    spawn("nsenter", [...otter.enter, ...node], { cwd, stdio: "ignore" });
    shell = openTerminal({ cwd, env, enter: ["nsenter", ...laptop.enter] });
    await eventually("it logs in", () => shell.run("blanket login ssh://root@otter"), 60_000);
  });
  afterAll(async () => {
    await network?.dispose();
    rmSync(cwd, { recursive: true, force: true, maxRetries: 5 });
  });

  test("carries uploads, logs, streams and many requests, and leaves no ssh behind", async () => {
    expect(await shell.run("seq 200000 >in; blanket run -f in --follow -- cat in | cmp - in")).toBe(
      "",
    );
    expect(await shell.run("echo hi | blanket run -i -- cat")).toBe("hi\n");
    await shell.run(
      `printf '{"type": "echo_task"}\\n%.0s' {1..30} | blanket submit -q --from - | blanket wait -`,
    );
    await eventually("ssh has ended", () => shell.run(`! pgrep -f '^ssh -F ${cwd}' && echo none`));
  });

  const share = () =>
    `BLANKET_SSH+=" -o ControlMaster=auto -o ControlPath=${cwd}/master -o ControlPersist=5"; set -m`;

  test("shares a login, and cancels a task after Ctrl-C", async () => {
    const run = `blanket run --here --name long -- 'touch up; sleep 600' </dev/null`;
    const interrupt = "until [ -e up ]; do sleep 0.1; done; kill -INT -$!; wait $!; echo $?";
    const out = await shell.run(`${share()}; ${run} & ${interrupt}; blanket show long`);
    expect(out).toMatch(/^130\n.*STOPPED/s);
  });

  test.each([
    ["run -i", "blanket run -i -- 'echo up; sleep 600'"],
    ["exec", "blanket exec $id -- 'echo up; sleep 600'"],
    ["logs -f", "blanket logs -f $id"],
  ])("%s reports Ctrl-C, even if it first sees that its ssh has ended", async (_, command) => {
    const script = [
      share(),
      "id=$(blanket run -q -- 'echo up; sleep 600')",
      "until blanket logs $id | grep -q up; do sleep 0.1; done",
      `: >said; ${command} </dev/null >said 2>&1 & until grep -q up said; do sleep 0.1; done`,
      // A busy machine has the same effect as this stop.
      "kill -STOP $!; kill -INT -$!",
      "while pgrep -g $! -r R,S,D -x ssh >/dev/null; do sleep 0.1; done",
      // Bash's `wait -f` is unreliable for a job that was stopped a moment ago.
      "kill -CONT $!; while kill -0 $! 2>/dev/null; do sleep 0.1; done",
      "wait $!; echo $?; cat said; blanket cancel $id >/dev/null 2>&1",
    ];
    expect(await shell.run(script.join("; "))).toMatch(/^130\n/);
  });

  test("makes the caller the Unix user who logged in", async () => {
    expect(await shell.run("blanket whoami")).toMatch(/^owner +root$/m);
    const user = await shell.run("n=$($BLANKET_SSH ada@otter id -u); id -un $n || echo $n");
    const { code, err } = await shell.start("blanket whoami -u ssh://ada@otter").ended;
    expect([code, err]).toEqual([5, expect.stringContaining(`user ${user.trim()} needs`)]);
  });

  test("says what ssh said, and moves on in a list", async () => {
    const bad = "ssh://eve@otter,ssh://otter:23,ssh://otter/9";
    const { code, err } = await shell.start(`blanket ps -u ${bad}`).ended;
    expect([code, err]).toEqual([3, expect.stringMatching(/denied.*port 23.*forwarding failed/)]);
    expect(await shell.run("blanket whoami -u ssh://otter:23,ssh://root@otter:22/8773")).toContain(
      "at ssh://root@otter:22/8773",
    );
  });
});
