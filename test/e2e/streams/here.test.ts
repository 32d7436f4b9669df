/**
 * Goal: `run --here` stands in for a local command, and leaves nothing behind.
 * @module-tag smoke
 */
import { spawn, spawnSync } from "node:child_process";
import { randomUUID } from "node:crypto";
import { once } from "node:events";
import { existsSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { text } from "node:stream/consumers";

import { expect, onTestFinished, test } from "vitest";

import type { TaskView } from "../../../src/core/task/task-view.ts";
import { launcher } from "../../support/cli.ts";
import { eventually } from "../../support/eventually.ts";
import { needs } from "../../support/needs.ts";
import { markedSleep, usePair } from "./pair.ts";

const { pair } = usePair();
const here = `'${launcher}' run --here -t node:otter`;

/** A command line in a process group of its own, like a job of a shell. */
function start(line: string, variables: Readonly<Record<string, string>> = {}) {
  const env = { ...process.env, BLANKET_URL: pair.entry.url, ...variables };
  const child = spawn("sh", ["-c", line], { cwd: pair.directory, env, detached: true });
  onTestFinished(() => void child.kill("SIGKILL"));
  const all = Promise.all([text(child.stdout), text(child.stderr), once(child, "close")]);
  return { child, ended: all.then(([out, err, [code]]) => ({ out, err, code })) };
}

const exist = (...names: readonly string[]) =>
  eventually(`${names.join(", ")} exist`, () =>
    names.every((name) => existsSync(join(pair.directory, name))),
  );
const tasks = async () => (await (await pair.entry.request("GET", "/task/")).json()) as TaskView[];
const allEnd = () =>
  eventually("all tasks have ended", async () =>
    (await tasks()).every(({ state }) => ["SUCCESS", "ERROR", "STOPPED"].includes(state)),
  );

test("`retry` refuses an interactive task, and gives the line that starts it again", async () => {
  const environment = { DEFAULT_COMMAND: "echo it's", API_TOKEN: "hunter2" };
  const fields = { interactive: true, tags: ["absent"], resources: { gpus: 0.5, memory: "1GiB" } };
  const { id } = await pair.entry.submit({ type: "bash_task", environment, ...fields });
  await pair.client.cancelTask(id);
  await expect(pair.client.retryWith(id, { resources: { memory: "2GB" } })).rejects.toMatchObject({
    code: "TRANSITION_ILLEGAL",
    message: expect.stringContaining(
      String.raw`blanket run -i --tags absent --memory 2GB --gpus 0.5 -e 'API_TOKEN=***' -- 'echo it'\''s'`,
    ),
  });
  expect((await pair.entry.request("PUT", `/task/${id}/retry`)).status).toBe(409);
});

test("it has the caller's directory, input and environment, which is never stored", async () => {
  const KEY = randomUUID();
  const command = `cat; pwd; echo \${#KEY} $OWN \${BLANKET_MINE-unset}; echo oops >&2; exit 9`;
  const line = `echo in | ${here} -e OWN=task -- '${command}'`;
  const { ended } = start(line, { KEY, OWN: "caller", BLANKET_MINE: "1" });
  const out = `in\n${pair.directory}\n36 task unset\n`;
  expect(await ended).toEqual({ out, err: "oops\n", code: 9 });
  const { entry, host } = pair;
  expect(JSON.stringify(await tasks()) + entry.output() + host.output()).not.toContain(KEY);
  const grep = (word: string) =>
    spawnSync("grep", ["-rlF", "-D", "skip", word, entry.dataDirectory, host.dataDirectory]);
  expect(grep("oops").stdout.toString()).not.toBe("");
  expect(grep(KEY).stdout.toString()).toBe("");
});

test("it has the functions that bash has exported, also detached and in packs", async () => {
  const greet = '() {  echo "hi $1 $LD_LIBRARY_PATH"\n}';
  const variables = { "BASH_FUNC_greet%%": greet, LD_LIBRARY_PATH: "/conda/lib" };
  // Not through `start`, whose shell would drop the function.
  function run(...words: string[]) {
    return pair.cli.start(["run", "--here", "-t", "node:otter", ...words], variables).ended;
  }
  const [attached, packed] = await Promise.all([
    run("--", "greet", "you"),
    run("-d", "--follow", "--array", "1-2", "--pack", "2", "--", "greet", "{}"),
  ]);
  expect(attached).toMatchObject({ code: 0, out: "hi you /conda/lib\n" });
  expect(packed).toMatchObject({ code: 0, out: "hi 1 /conda/lib\nhi 2 /conda/lib\n" });
});

// flux-framework/flux-core#4743.
test.each(["", "--tty", "-d --follow --array 1-2 --pack 2"])(
  "it has the caller's limits and umask with the flags '%s'",
  async (flags) => {
    const set = "ulimit -Sn 300; ulimit -Ss 16000; umask 027";
    const { ended } = start(`${set}; ${here} ${flags} -- 'ulimit -n; ulimit -s; umask' </dev/null`);
    expect((await ended).out).toMatch(/^(?:300\s+16000\s+0027\s+)+$/);
  },
);

test("with -d it returns at once, and the environment is stored only sealed", async () => {
  const KEY = randomUUID();
  const command = "until [ -e gate ]; do sleep 0.05; done; echo ${#KEY} >length";
  const { out, err, code } = await start(`${here} -dq -- '${command}'`, { KEY }).ended;
  expect({ err, code }).toEqual({ err: "", code: 0 });
  writeFileSync(join(pair.directory, "gate"), "");
  const task = await pair.entry.reaches(out.trim(), "SUCCESS");
  expect(task).toMatchObject({ hasSealedEnvironment: true, timeout: 0, files: [] });
  expect(readFileSync(join(pair.directory, "length"), "utf8")).toBe("36\n");
  const { entry, host } = pair;
  const exported = await (await entry.request("GET", "/task/export")).text();
  expect(exported + entry.output() + host.output()).not.toContain(KEY);
  const grep = (word: string) =>
    spawnSync("grep", ["-rlF", "-D", "skip", word, entry.dataDirectory, host.dataDirectory]);
  expect(grep("BLANKET_SEALED_").stdout.toString()).not.toBe("");
  expect(grep(KEY).stdout.toString()).toBe("");
});

test.each([
  ["-d -i", "--detach"],
  ["--array 1-2", "add --detach"],
  [
    "-d",
    "such as LARGE",
    Object.fromEntries([1, 2, 3, 4, 5].map((n) => [`LARGE${n}`, "x".repeat(1e5)])),
  ],
])("%s is refused with `%s`", async (flags, hint, variables = {}) => {
  const { code, err } = await start(`${here} ${flags} -- true`, variables).ended;
  expect({ code, err }).toEqual({ code: 2, err: expect.stringContaining(hint) });
});

test("it keeps the caller's history, but is not inside the caller's tmux or screen", async () => {
  const command = 'echo "${TMUX-no} ${STY-no} ${HISTFILE-no} $SCREENDIR $TMUX_TMPDIR"';
  const outer = { TMUX: "/outer,1,0", STY: "1.outer", TMUX_TMPDIR: "/outer", HISTFILE: "mine" };
  const { ended } = start(`${here} -e SCREENDIR=chosen -- '${command}' </dev/null`, outer);
  expect((await ended).out).toMatch(/^no no mine chosen \/tmp\/blanket-\S+\n$/);
});

test("off a terminal, it still warns if no node can run it", async () => {
  const { child, ended } = start(`exec '${launcher}' run --here -t nobody -- true`);
  await once(child.stderr, "readable");
  child.kill("SIGINT");
  const err = expect.stringMatching(/^blanket: warning: .*tag nobody.*\n$/);
  expect(await ended).toEqual({ out: "", err, code: 130 });
});

test("a directory that was removed is named as the cause", async () => {
  const { code, err } = await start(`mkdir gone; cd gone; rmdir ../gone; ${here} -d -- true`).ended;
  expect({ code, err }).toEqual({ code: 2, err: expect.stringContaining("current directory") });
});

test("`| head -1` ends it quietly, with the code of SIGPIPE", async () => {
  const { sleep, areGone } = markedSleep();
  const { ended } = start(`{ ${here} -- yes '${sleep}'; echo $? >&2; } | head -1`);
  expect(await ended).toEqual({ out: `${sleep}\n`, err: "141\n", code: 0 });
  await areGone();
  await allEnd();
});

test.each([
  ["SIGINT", 130],
  ["SIGTERM", 143],
  ["SIGKILL", null],
] as const)("%s leaves nothing running", async (signal, code) => {
  const { sleep, areGone } = markedSleep();
  // The command signals its own client, which may not even be connected to it yet.
  const command = `setsid ${sleep} & kill -${signal} $CLIENT; ${sleep}`;
  const { ended } = start(`CLIENT=$$ exec ${here} -- '${command}'`);
  expect(await ended).toEqual({ out: "", err: "", code });
  await areGone();
  await allEnd();
});

test("`make -j4` builds through it, and leaves nothing when it is interrupted", async () => {
  needs("make");
  const { sleep, areGone } = markedSleep();
  const script = `#!/bin/sh\nexec ${here} -- sh "$@"\n`;
  writeFileSync(join(pair.directory, "remote-sh"), script, { mode: 0o755 });
  const rules = [
    "all: a.o b.o c.o d.o\n\tcat $^ > $@",
    "%.o:\n\ttest $$BLANKET_TASK_ID && echo '$*' > $@",
    `%.slow:\n\ttouch $*.began; ${sleep}`,
  ];
  writeFileSync(join(pair.directory, "Makefile"), `${rules.join("\n")}\n`);
  const make = "exec make -s -j4 SHELL=./remote-sh";
  expect(await start(make).ended).toEqual({ out: "", err: "", code: 0 });
  expect(readFileSync(join(pair.directory, "all"), "utf8")).toBe("a\nb\nc\nd\n");

  const { child, ended } = start(`${make} a.slow b.slow c.slow`);
  await exist("a.began", "b.began");
  process.kill(-Number(child.pid), "SIGINT");
  expect((await ended).code).not.toBe(0);
  await areGone();
  await allEnd();
});
