/**
 * Goal: streams that cannot resume outlast a silent network, and their user can leave meanwhile.
 * Method: nftables drops every packet between a laptop and the node that it calls. The tasks run on
 * a second node. BLANKET_CUT_S is the length of the cut: 300 s by default, and at least 90.
 */
import { spawn } from "node:child_process";
import { existsSync, writeFileSync } from "node:fs";
import { connect } from "node:net";
import { join } from "node:path";
import { setTimeout as pause } from "node:timers/promises";

import { expect, onTestFinished, test } from "vitest";

import { createCli, launcher } from "../support/cli.ts";
import { eventually } from "../support/eventually.ts";
import { startNodeOn } from "../support/hosts/host-cluster.ts";
import { parted, startHostNetwork } from "../support/hosts/network.ts";
import { openScreen } from "../support/hosts/screen.ts";
import { startSshd } from "../support/hosts/ssh-hosts.ts";
import { needs, needsNamespaces } from "../support/needs.ts";
import { freePort, startTestNode, type TestNode } from "../support/node.ts";
import { bashTask } from "../support/tasks.ts";
import { tempDirectory } from "../support/temp-directory.ts";
import { startTinyproxy } from "../support/tinyproxy.ts";

needsNamespaces();
needs("tmux", "ssh", "tinyproxy", "bash");

const cutMs = Number(process.env["BLANKET_CUT_S"] ?? 300) * 1_000;
/** TCP retransmits at least every two minutes, and each direction has its own timer. */
const backWithinMs = 250_000;
const notices = /^blanket: the connection is silent; .*\nblanket: the connection is back\.\n$/;
/** ssh's flow control needs both directions, so it can stall again until the second resumes. */
const sshNotices =
  /^(blanket: the connection is silent; .*\nblanket: the connection is back\.\n){1,2}$/;
const echo = `'${process.execPath}' -e 'net.createServer((s) => s.pipe(s))
  .listen(process.env.PORT_WEB, "127.0.0.1", () => fs.writeFileSync(process.argv[1], ""))'`;

async function startLab() {
  const directory = await tempDirectory();
  const network = await startHostNetwork(["laptop", "rabbit", "otter"]);
  const nodes: TestNode[] = [];
  onTestFinished(async () => {
    await network.dispose();
    await Promise.all(nodes.map((node) => node.dispose()));
  });
  const [laptop, rabbit, otter] = network.hosts;
  const port = await freePort();
  await rabbit.open(port);
  const entry = await startTestNode({
    program: ["nsenter", ...rabbit.enter, launcher],
    host: "0.0.0.0",
    port,
    readyWithinMs: 180_000,
    environment: { BLANKET_LISTEN: "/ip4/0.0.0.0/tcp/8774" },
  });
  nodes.push(entry);
  const joinToken = (await createCli(entry.url).output("token")).trim();
  nodes.push(await startNodeOn(otter, ["--slots", "6", "--join", joinToken]));
  const made = await entry.request("POST", "/token/", { name: "ada", scope: "admin" });
  const { token } = (await made.json()) as { token: string };
  const ssh = (await startSshd(directory, [rabbit])).join(" ");
  await startTinyproxy(["Port 3128"], ["nsenter", ...rabbit.enter]);
  const url = `http://${rabbit.address}:${port}`;
  const variables = [`BLANKET_TOKEN=${token}`, `BLANKET_SSH=${ssh}`, "no_proxy=", "NO_PROXY="];
  const onLaptop = ["nsenter", ...laptop.enter, "env", ...variables, "http_proxy=", "HTTP_PROXY="];

  function start(args: readonly string[], variable = `BLANKET_URL=${url}`) {
    const words = [...onLaptop.slice(1), `BLANKET_URL=${url}`, variable, launcher, ...args];
    const child = spawn("nsenter", words, { cwd: directory });
    const said = { out: "", err: "" };
    child.stdout.setEncoding("utf8").on("data", (text: string) => (said.out += text));
    child.stderr.setEncoding("utf8").on("data", (text: string) => (said.err += text));
    return { child, said };
  }

  return {
    entry,
    laptop,
    start,
    overSsh: `BLANKET_URL=ssh://root@rabbit/${port}`,
    overProxy: `http_proxy=http://${rabbit.address}:3128`,
    file: (name: string) => join(directory, name),
    screen: (...args: string[]) => openScreen(url, args, onLaptop),
    cut: () => network.have(...parted([laptop], [rabbit])),
    mend: () => network.have(),
  };
}

type Lab = Awaited<ReturnType<typeof startLab>>;
type Started = ReturnType<Lab["start"]>;

const exitOf = ({ child }: Started, withinMs: number) =>
  eventually("it exits", () => child.exitCode ?? undefined, withinMs);

async function up(started: Started, text = "up\n"): Promise<Started> {
  const { said } = started;
  function look(): true {
    expect(said.out, said.err).toContain(text);
    return true;
  }
  await eventually("it has started", look, 60_000);
  return started;
}

async function openForward(lab: Lab, id: string) {
  const port = await freePort();
  const started = await up(lab.start(["forward", id, "web", String(port)]), "leads to");
  await lab.laptop.open(port);
  const socket = connect(port, "127.0.0.1").setEncoding("utf8");
  onTestFinished(() => void socket.destroy());
  let echoed = "";
  socket.on("data", (text: string) => (echoed += text)).on("error", () => undefined);
  const echoes = (text: string) => {
    socket.write(text);
    return eventually("it is echoed", () => echoed.endsWith(text), backWithinMs);
  };
  await echoes("before");
  return { ...started, echoes };
}

async function openShell(lab: Lab, ...args: string[]) {
  const screen = lab.screen(...args);
  await screen.shows(/[#$]$/m);
  screen.enter("kept=frog; echo set $kept");
  await screen.shows(/^set frog$/m);
  return screen;
}

async function openAll(lab: Lab) {
  const server = bashTask(`${echo} ${lab.file("listening")}`);
  const { id } = await lab.entry.submit({ ...server, tags: ["node:otter"], ports: ["web"] });
  await eventually("the server listens", () => existsSync(lab.file("listening")), 60_000);
  // Its output fills every buffer on the way during the cut.
  const flood = `echo up; until [ -e ${lab.file("cut")} ]; do sleep 1; done; seq 3000000; cat`;
  const here = ["run", "--here", "-t", "node:otter", "--"];
  const sshPipe = await up(lab.start(["exec", id, "--", flood], lab.overSsh));
  return {
    sshPipe,
    pipes: [
      await up(lab.start(["exec", id, "--", flood])),
      await up(lab.start([...here, flood])),
      sshPipe,
      await up(lab.start(["exec", id, "--", flood], lab.overProxy)),
    ],
    forward: await openForward(lab, id),
    shell: await openShell(lab, "shell", id),
    lasting: await openShell(lab, "run", "-i", "-t", "node:otter", "--", "bash", "--norc"),
    leavers: [
      await up(lab.start(["exec", id, "--", "echo up; cat"])),
      await up(lab.start([...here, "echo up; cat"])),
      await openForward(lab, id),
    ],
    leftShell: await openShell(lab, "shell", id),
  };
}

test("shell, exec, forward and run --here outlast a cut", { timeout: 1_200_000 }, async () => {
  const lab = await startLab();
  const { pipes, sshPipe, forward, shell, lasting, leavers, leftShell } = await openAll(lab);
  await lab.cut();
  const cutIsOver = pause(cutMs);
  writeFileSync(lab.file("cut"), "");

  await lasting.shows(/attaching again/);
  await leftShell.shows(/^\[blanket: the connection is silent; .*Ctrl-\] d/m);
  leftShell.press("C-]", "d");
  await leftShell.shows(/blanket exited with 129/);
  for (const { child, said } of leavers) {
    await eventually("it has noticed", () => said.err.includes("is silent"));
    child.kill("SIGINT");
  }
  const codes = await Promise.all(leavers.map((leaver) => exitOf(leaver, 20_000)));
  expect(codes).toEqual([130, 3, 130]);
  expect(leavers[1]?.said.err).toContain("blanket cancel");

  await cutIsOver;
  await lab.mend();
  const mendedAt = performance.now();
  for (const { child } of pipes) child.stdin.end("survived\n");
  await forward.echoes("after");
  const whole = `up\n${Array.from({ length: 3e6 }, (_, at) => at + 1).join("\n")}\nsurvived\n`;
  for (const pipe of pipes) {
    expect(await exitOf(pipe, backWithinMs), pipe.said.err).toBe(0);
    expect([pipe.said.out === whole, pipe.said.err]).toEqual([
      true,
      expect.stringMatching(pipe === sshPipe ? sshNotices : notices),
    ]);
  }
  await eventually("it is back", () => shell.text().includes("connection is back"), backWithinMs);
  console.log(`all went on ${Math.round((performance.now() - mendedAt) / 1_000)} s after the cut`);
  for (const screen of [shell, lasting]) {
    const answers = () => (screen.enter("echo same $kept"), screen.text().includes("same frog"));
    await eventually("the shell answers", answers, backWithinMs);
  }
  expect(forward.said.err).toMatch(notices);
});
