/**
 * Goal: `exec` behaves like a local command, and `signal` reaches a task's program.
 * Method: two nodes. The cases repeat faults that users reported for similar tools.
 * @module-tag smoke
 */
import { spawn } from "node:child_process";
import { createHash, randomBytes } from "node:crypto";
import { once } from "node:events";
import { readFileSync, statSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as pause } from "node:timers/promises";

import { describe, expect, onTestFinished, test } from "vitest";

import { launcher } from "../../support/cli.ts";
import { eventually } from "../../support/eventually.ts";
import { needs } from "../../support/needs.ts";
import { timeOutSoon } from "../../support/time-out.ts";
import { markedSleep, readAll, secret, usePair } from "./pair.ts";

const vault = `secrets = ["PASSWORD"]\ncommand = "exec sleep 600"`;
const { pair, submit, running, log, logs, exec } = usePair({ vault }, 1);

const hashOf = (bytes: Uint8Array) => createHash("sha256").update(bytes).digest("hex");

async function readSlowly(id: string, command: string, input: Uint8Array) {
  const child = spawn(launcher, ["exec", "-u", pair.entry.url, id, "--", command]);
  const closed = once(child, "close");
  child.stdin.on("error", () => undefined).end(input);
  const chunks: Buffer[] = [];
  for await (const chunk of child.stdout) if (chunks.push(chunk) % 8 === 1) await pause(20);
  return { hash: hashOf(Buffer.concat(chunks)), code: (await closed)[0] };
}

// moby/moby#45689, podman#9096 and podman#5046.
test("20 MB pass exactly in both directions to a slow reader, and the input ends", async () => {
  const bytes = randomBytes(20_000_000);
  const { id } = await running();
  expect(await readSlowly(id, "cat", bytes)).toEqual({ hash: hashOf(bytes), code: 0 });
});

// docker/for-linux#245.
test("input that the command leaves unread costs neither output nor the exit code", async () => {
  const bytes = randomBytes(20_000_000);
  const { id } = await running();
  const hash = hashOf(bytes.subarray(0, 3_000_000));
  expect(await readSlowly(id, "head -c 3000000; exit 3", bytes)).toEqual({ hash, code: 3 });
});

test("it has the task's variables and directory, takes no slot and is not logged", async () => {
  const more = { cwd: pair.directory, environment: { COLOUR: "teal" } };
  const { id } = await running(undefined, more);
  const waiting = await submit("true");
  const command = "echo $COLOUR $BLANKET_TASK_ID $PWD; echo oops >&2; exit 7";
  const out = `teal ${id} ${pair.directory}\n`;
  expect(await pair.cli.blanket("exec", id, "--", command)).toEqual({
    code: 7,
    out,
    err: "oops\n",
  });
  expect((await pair.cli.blanket("exec", id, "--", "kill -KILL $$")).code).toBe(137);
  expect((await pair.cli.blanket("exec", id, "--", "kill -35 $$")).code).toBe(163);
  expect((await exec(id, "no-such-program")).code).toBe(127);
  expect([await log(id), (await pair.entry.task(waiting)).startedAt]).toEqual(["", null]);
  await expect(exec(waiting, "true")).rejects.toMatchObject({ code: "TRANSITION_ILLEGAL" });
});

// kubernetes/kubernetes#89031.
test.each([0, 20_000_000])("a killed client with %i unread bytes leaves nothing", async (size) => {
  const { id } = await running();
  const { sleep, areGone } = markedSleep();
  const command = `setsid ${sleep} & head -c ${size / 100} >/dev/null; echo up; ${sleep}`;
  const { child, out } = pair.cli.start(["exec", id, "--", command]);
  child.stdin?.on("error", () => undefined).write(Buffer.alloc(size));
  await eventually("it runs", () => out() === "up\n");
  child.kill("SIGKILL");
  await areGone();
  expect((await pair.entry.task(id)).state).toBe("RUNNING");
});

// moby/moby#12258.
test("the last output on a terminal is not lost", async () => {
  const { id } = await running();
  const open = { command: "seq 30000", terminal: { columns: 80, rows: 24 } };
  const { out } = await readAll(await pair.client.openStream("exec", id, open));
  expect(out).toBe(Array.from({ length: 30_000 }, (_, at) => `${at + 1}\r\n`).join(""));
});

test("a command that cannot be passed to a program is refused", async () => {
  const { id } = await running();
  await expect(exec(id, "")).rejects.toMatchObject({ code: "FIELD_INVALID" });
  const outcome = await exec(id, "echo a\0b").catch((error: unknown) => error);
  expect(outcome).toMatchObject({ code: expect.toBeOneOf(["FIELD_INVALID", 126]) });
});

test("secrets are masked, also when they arrive in pieces or the task has ended", async () => {
  const { id } = await running("", { type: "vault" });
  const command = 'printf %s "${PASSWORD:0:9}"; sleep 0.1; echo "${PASSWORD:9}" ${#PASSWORD}';
  const masked = { out: `*** ${secret.length}\n`, code: 0 };
  expect(await exec(id, command)).toEqual(masked);
  await pair.client.cancelTask(id);
  await pair.entry.reaches(id, "STOPPED");
  expect(await exec(id, `(${command}) >&2`)).toEqual(masked);
});

test("in an ended task, it does not change an input that another task shares", async () => {
  const [file, bytes] = [join(pair.directory, "input.bin"), randomBytes(1_500_000)];
  writeFileSync(file, bytes);
  async function ended() {
    const args = ["run", "-q", "-t", "node:otter", "-f", file, "--", "echo left > note"];
    const id = (await pair.cli.output(...args)).trim();
    await pair.entry.reaches(id, "SUCCESS");
    return { id, input: join((await pair.host.reaches(id, "SUCCESS")).resultDir, "input.bin") };
  }
  const [one, other] = await Promise.all([ended(), ended()]);
  await eventually("they share it", () => statSync(one.input).ino === statSync(other.input).ino);
  const command = "cat note; echo more >> input.bin; wc -c < input.bin";
  expect(await exec(one.id, command)).toEqual({ out: "left\n1500005\n", code: 0 });
  expect(hashOf(readFileSync(other.input))).toBe(hashOf(bytes));
});

describe("in a task with reserved resources", () => {
  const reserving = { resources: { cpus: 0.1 } };

  async function open(id: string, command: string) {
    const started = pair.cli.start(["exec", id, "--", command]);
    onTestFinished(() => void started.child.kill("SIGKILL"));
    const pid = await eventually("it runs", () => /^\d+$/m.exec(started.out())?.[0]);
    return { ...started, pid };
  }

  test("it is told, and is gone before the next task starts", async () => {
    const { id } = await running(undefined, reserving);
    const { pid, ended } = await open(id, "trap '' TERM; setsid sleep 600 & echo $!; wait");
    const next = await submit(`! grep -s '^State:.[^Z]' /proc/${pid}/status`);
    await pair.client.cancelTask(id);
    const { code, err } = await ended;
    expect(code).toBe(137);
    expect(err).toMatch(new RegExp(`being stopped.\\n.*ended with the task ${id.slice(0, 8)}`));
    expect((await pair.entry.reaches(next, "SUCCESS", "ERROR")).state).toBe("SUCCESS");
  });

  test("show and drain name it, and only in a task without any does it go on", async () => {
    const plain = await running();
    const lasting = await open(plain.id, "/bin/sh -c 'echo $$; exec cat' password");
    await pair.client.cancelTask(plain.id);
    const { id } = await running(undefined, reserving);
    const tied = await open(id, "echo $$; exec sleep 600");
    expect(await pair.cli.output("show", id)).toMatch(
      /^exec +echo, opened .*; ends with the task$/m,
    );
    expect(JSON.parse(await pair.cli.output("show", plain.id, "--json")).commands).toMatchObject([
      { task: plain.id, node: "otter", program: "sh", by: plain.owner, endsWithTask: false },
    ]);
    await pair.client.cancelTask(id);
    expect((await tied.ended).code).toBe(143);
    onTestFinished(async () => {
      await pair.client.cordonNode("otter", false);
    });
    expect((await pair.cli.blanket("drain", "otter")).out).toMatch(
      new RegExp(`^otter is drained, but .* 1 open command: sh, .* in ${plain.id.slice(0, 8)}\\n$`),
    );
    lasting.child.stdin?.end();
    expect(await lasting.ended).toMatchObject({ code: 0, err: "" });
    expect(await pair.client.commandsOnNode("otter")).toEqual({ commands: [], missingNodes: [] });
  });
});

test("in an ended task it sees no GPU, even if the task reserved nothing", async () => {
  const id = await submit("true", { environment: { CUDA_VISIBLE_DEVICES: "0" } });
  await pair.entry.reaches(id, "SUCCESS");
  expect((await exec(id, 'echo "[${CUDA_VISIBLE_DEVICES-all}]"')).out).toBe("[]\n");
});

describe("with Python", () => {
  needs("python3");
  const program = `import signal
signal.signal(signal.SIGUSR1, print)
signal.pthread_sigmask(signal.SIG_BLOCK, [signal.SIGUSR1])
print("up")
print("got", int(signal.sigwait([signal.SIGUSR1])))`;

  test.each([
    ["the wrapper shell", "python3 wait.py; echo done", false],
    ["a pipeline, whose other program would die", "python3 wait.py | cat; echo done", false],
    ["a script", "sh script.sh; echo done", false],
    ["a script on a terminal", "sh script.sh; echo done", true],
  ])("a signal reaches the program behind %s", async (_, command, tty) => {
    writeFileSync(join(pair.directory, "wait.py"), program);
    writeFileSync(join(pair.directory, "script.sh"), "python3 wait.py\nexit $?\n");
    const { id } = await running(command, { cwd: pair.directory, tty });
    await logs(id, "up");
    expect(await pair.client.signal(id, "usr1")).toEqual({ id, signal: "SIGUSR1" });
    await pair.entry.reaches(id, "SUCCESS");
    expect(await log(id)).toBe("up\ngot 10\ndone\n");
  });

  test("output survives a timeout", async () => {
    const { id } = await running(`python3 -c 'import time; print("kept"); time.sleep(600)'`);
    await logs(id, "kept");
    await timeOutSoon(pair.entry, id);
    await pair.entry.reaches(id, "TIMEDOUT");
    expect(await log(id)).toBe("kept\n");
  });
});

test("a shell with a trap gets the signal itself", async () => {
  const { id } = await running("trap 'echo got; kill $!; exit 0' HUP; sleep 600 & echo up; wait");
  await logs(id, "up");
  expect(await pair.cli.output("signal", id, "HUP")).toContain("sent SIGHUP");
  await pair.entry.reaches(id, "SUCCESS");
  expect(await log(id)).toBe("up\ngot\n");
  await expect(pair.client.signal(id, "HUP")).rejects.toMatchObject({ code: "TRANSITION_ILLEGAL" });
});
