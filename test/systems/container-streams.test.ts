/**
 * Goal: terminals, `exec`, signals and ports work in a container as they do in any task.
 * Method: real nodes, podman and Docker, an image that has only BusyBox, and the CLI in tmux.
 */

import { spawn, spawnSync } from "node:child_process";
import { once } from "node:events";
import { rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";

import { afterAll, beforeAll, describe, expect, it, onTestFinished } from "vitest";

import { createCli, launcher } from "../support/cli.ts";
import { eventually } from "../support/eventually.ts";
import { openScreen } from "../support/hosts/screen.ts";
import { needs, skipUnless } from "../support/needs.ts";
import { canRun, isInstalled, reservePorts, useSystem } from "../support/systems/box.ts";
import {
  type Account,
  asRoot,
  asTester,
  type ContainerNode,
  startContainerNode,
} from "../support/systems/containers.ts";
import { canRunDocker, startDocker } from "../support/systems/docker.ts";
import { canRunPodman, type Podman, startPodman } from "../support/systems/podman.ts";

needs("tmux");

const smoke = { tags: ["smoke"] };
const idle = ": >ready; sleep 600";
const secret = "hunter2-hunter2";
const prompt = /[#$]\n*$/;
const types = { secretive: 'secrets = ["KEY"]' };

let own: ContainerNode;
let image: string;
const cli = () => createCli(own.node.url);
const cancel = (id: string) => own.node.request("PUT", `/task/${id}/cancel`);

function useNode(
  system: () => Podman,
  runtime: string,
  accountOf: (system: Podman) => Account | Promise<Account> = asRoot,
): void {
  beforeAll(async () => {
    ({ image } = system());
    own = await startContainerNode(await accountOf(system()), { image, runtime, types });
  });
  afterAll(async () => {
    await own.node.dispose();
    rmSync(own.directory, { recursive: true, force: true });
  });
}

async function start(command: string, more = {}): Promise<string> {
  const id = await own.start(command, more);
  onTestFinished(async () => {
    await cancel(id).then(() => own.ended(id));
  });
  return id;
}

/** Waits for the CLI in this process, which is how its bytes stay undecoded. */
function runWith(input: Uint8Array, args: readonly string[], { cwd = "/", variables = {} } = {}) {
  const env = { ...process.env, BLANKET_URL: own.node.url, ...variables };
  const { status, stdout, stderr } = spawnSync(launcher, args, {
    input,
    cwd,
    env,
    timeout: 60_000,
  });
  return { code: status, out: stdout, err: String(stderr) };
}

const bytes = Buffer.from(Array.from({ length: 300_000 }, (_, at) => (at * 7) % 256));

function hasTerminalAndExec(tags: string[]): void {
  it("run -i passes keys, the size and the exit code", { tags }, async () => {
    const screen = openScreen(own.node.url, ["run", "-i", "--image", image, "--", "sh"]);
    await screen.shows(prompt);
    screen.enter(
      "until [ \"$(stty size)\" = '40 100' ]; do sleep 0.1; done; echo sized $((1 + 1))",
    );
    await screen.shows(/^sized 2$/m);
    screen.enter("until [ \"$(stty size)\" = '30 90' ]; do sleep 0.1; done; echo sized $((1 + 2))");
    screen.tmux("resize-window", "-x", "90", "-y", "30");
    await screen.shows(/^sized 3$/m);
    screen.enter("sh -c 'echo asleep; exec sleep 600'");
    await screen.shows(/^asleep$/m);
    screen.press("C-c");
    await screen.shows(prompt);
    // A client that waits for the second of its detach keys would hold this one back.
    screen.enter("stty -icanon; echo reading; head -c 1 | od -An -tx1; stty icanon");
    await screen.shows(/^reading$/m);
    screen.press("C-p");
    await screen.shows(/ 10$/m);
    screen.enter("exit 7");
    expect((await screen.shows(/blanket exited with (\d+)/))[1]).toBe("7");
  });

  it("exec has the task's variables, exact bytes and masked secrets", { tags }, async () => {
    await own.node.request("PUT", "/secret/KEY", { value: secret });
    const environment = { TEXT: "a 'b'\n$(c)" };
    const id = await start(`: >/tmp/inside; ${idle}`, { type: "secretive", environment });
    const script = `cat; printf '%s|' "$TEXT" "$KEY" "$PWD" /tmp/ins* >&2
      env | grep -c _VALUE_[0-9] >&2; exit 9`;
    const { code, out, err } = runWith(bytes, ["exec", id, "--", "sh", "-c", script]);
    expect([code, err]).toEqual([
      9,
      `${environment.TEXT}|***|${own.pathOf(id, "")}|/tmp/inside|0\n`,
    ]);
    expect(out.equals(bytes)).toBe(true);
  });

  it("exec leaves nothing after its client is killed", { tags }, async () => {
    const id = await start(`: >ready; while :; do ps -o args >new; mv new all; sleep 0.1; done`);
    const script = "sleep 701 & (trap '' HUP TERM; exec sleep 702) & sleep 703";
    const { child } = cli().start(["exec", id, "--", "sh", "-c", script]);
    const sleepers = () => own.read(id, "all").match(/^sleep 70\d/gm) ?? [];
    await eventually("they run", () => sleepers().length === 3);
    child.kill("SIGKILL");
    await expect.poll(sleepers, { timeout: 30_000 }).toEqual([]);
    expect(await own.node.task(id)).toMatchObject({ state: "RUNNING" });
  });

  it("signal reaches the program, and not the shells around it", { tags }, async () => {
    const program = `trap "exit 4" USR1; : >ready; while :; do sleep 0.1; done`;
    const id = await start(`sh -c '${program}'; echo "program $?"`);
    await cli().output("signal", id, "USR1");
    expect(await own.ended(id)).toMatchObject({ state: "SUCCESS" });
    expect(own.read(id)).toBe("program 4\n");
  });
}

async function expectForward(network: string): Promise<void> {
  const other = String(reservePorts());
  const command = `echo hello >index.html; httpd -p $PORT_WEB; httpd -p ${other}; : >ready; sleep 600`;
  const id = await start(command, { ports: ["web"], driverOptions: { network } });
  expect(await pageThrough(id)).toBe("hello\n");
  if (network === "host") return expect(await pageThrough(id, other, "0")).toBe("hello\n");
  const refusal = { code: 5, out: "", err: expect.stringContaining(`--expose NAME=${other}`) };
  expect(await cli().blanket("forward", id, other, "0")).toMatchObject(refusal);
}

async function pageThrough(...args: readonly string[]): Promise<string> {
  const forward = cli().start(["forward", ...args]);
  onTestFinished(() => void forward.child.kill());
  const url = await eventually("it listens", () => /http:\S+/.exec(forward.out())?.[0]);
  return (await fetch(url)).text();
}

describe("podman", () => {
  skipUnless(canRunPodman(), "needs the box and podman");
  const podman = useSystem(startPodman);

  describe("as root", () => {
    useNode(podman, "podman");
    hasTerminalAndExec(["smoke"]);

    it("--tty gives a terminal, and a plain log with masked secrets", smoke, async () => {
      await own.node.request("PUT", "/secret/KEY", { value: secret });
      const command = '[ -t 0 ] && [ -t 1 ] && echo "$TERM $KEY"; echo oops >&2; stty size; exit 3';
      const task = await own.run(command, { type: "secretive", tty: true });
      expect(task).toMatchObject({ state: "ERROR", exitCode: 3 });
      expect(own.read(task.id)).toBe("xterm-256color ***\noops\n24 80\n");
    });

    it("--tty quotes the cause if the container cannot start", smoke, async () => {
      const absent = { image: "localhost/absent:1", driverOptions: { pull: "never" } };
      expect((await own.run("true", { ...absent, tty: true })).reason).toContain("image not known");
    });

    it("exec says that it has ended with a task that reserved resources", smoke, async () => {
      const gated = ": >ready; until [ -e gate ]; do sleep 0.1; done";
      const id = await start(gated, { resources: { cpus: 0.5 } });
      const { ended } = cli().start(["exec", id, "--", ": >gate; sleep 600"]);
      const err = expect.stringContaining("ended with the task");
      expect(await ended).toMatchObject({ err });
      expect(await own.ended(id)).toMatchObject({ state: "SUCCESS" });
    });

    it("exec says so too if the runtime is slow to report that end", smoke, async () => {
      const gated = ": >ready; until [ -e gate ]; do sleep 0.1; done";
      const id = await start(gated, { resources: { cpus: 0.5 } });
      const { pid } = await own.node.task(id);
      // Wait until `podman run` has unlocked the container, or stopping it would block any exec.
      await cli().output("exec", id, "--", "true");
      process.kill(pid, "SIGSTOP");
      const { ended } = cli().start(["exec", id, "--", ": >gate; sleep 600"]);
      const { err } = await ended.finally(() => process.kill(pid, "SIGCONT"));
      expect(err).toContain("ended with the task");
      expect(await own.ended(id)).toMatchObject({ state: "SUCCESS" });
    });

    it("cancel hangs up on an interactive shell", smoke, async () => {
      const flags = ["--name", "idle", "--image", image];
      const screen = openScreen(own.node.url, ["run", "-i", ...flags, "--", "sh"]);
      await screen.shows(prompt);
      screen.enter(`trap 'echo hung up; exit' HUP; echo trap $((1 + 1)); while :; do read x; done`);
      await screen.shows(/^trap 2$/m);
      await cli().blanket("cancel", "idle");
      await screen.shows(/blanket exited/);
      expect(screen.text()).toMatch(/^hung up$/m);
    });

    it("run --here has the caller's directory, variables and input", smoke, () => {
      writeFileSync(join(own.shared, "local"), "");
      const script = `cat; printf '%s|' "$MINE" "$PATH" "$PWD" loc* >&2; exit 6`;
      const variables = { MINE: "a b", "not.a-name": "x" };
      const args = ["run", "--here", "--image", image, "--", "sh", "-c", script];
      const { code, out, err } = runWith(bytes, args, { cwd: own.shared, variables });
      expect([code, err]).toEqual([6, `a b|/bin|${own.shared}|local|`]);
      expect(out.equals(bytes)).toBe(true);
    });

    it("exec in a task of run --here has the caller's variables", async () => {
      const args = ["run", "--here", "--name", "mine", "--image", image, "--", "echo up; cat"];
      const env = { ...process.env, BLANKET_URL: own.node.url, MINE: "a b" };
      const child = spawn(launcher, args, { cwd: own.shared, env });
      const exited = once(child, "exit");
      onTestFinished(async () => {
        if (child.kill()) await exited;
      });
      await once(child.stdout, "data");
      expect(await cli().output("exec", "mine", "--", 'echo "$MINE|$PATH"')).toBe("a b|/bin\n");
      child.stdin.end();
      await exited;
    });

    it("shell works in an image without bash", async () => {
      const id = await start(`: >/tmp/inside; ${idle}`);
      const screen = openScreen(own.node.url, ["shell", id]);
      await screen.shows(prompt);
      screen.enter("[ -t 0 ] && echo /tmp/ins* $TERM; exit 8");
      await screen.shows(/blanket exited with 8$/m);
      expect(screen.text()).toMatch(/^\/tmp\/inside \w+/m);
    });

    it("exec in an ended task gets a new container, and removes it", async () => {
      const { id } = await own.run("echo left >file; exit 1", { environment: { TEXT: "kept" } });
      const script = 'cat file; echo "$TEXT"; readlink /bin/sh; exit 2';
      const ended = await cli().blanket("exec", id, "--", "sh", "-c", script);
      expect(ended).toEqual({ code: 2, out: "left\nkept\nbusybox\n", err: "" });
      expect(await podman().run("podman", "ps", "--all", "--quiet")).toBe("");
    });

    it("forward reaches a server on the host's network", smoke, () => expectForward("host"));

    it("forward refuses a port that the container does not publish", async () => {
      const command = "httpd -p 8787; : >ready; sleep 600";
      const id = await start(command, { driverOptions: { network: "none" } });
      const refusal = { code: 5, out: "", err: expect.stringContaining("does not publish") };
      expect(await cli().blanket("forward", id, "8787")).toMatchObject(refusal);
    });

    it("forward reaches a published port", async () => {
      skipUnless(isInstalled("iptables"), "needs iptables");
      await expectForward("bridge");
    });
  });

  describe("rootless", () => {
    skipUnless(canRun("newuidmap"), "needs the box and newuidmap");
    useNode(podman, "podman", asTester);
    hasTerminalAndExec([]);
  });
});

describe("Docker", () => {
  skipUnless(canRunDocker(), "needs the box and BusyBox");
  useNode(useSystem(startDocker), "docker");
  hasTerminalAndExec([]);
});
