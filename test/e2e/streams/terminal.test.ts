/**
 * Goal: a shell in a task behaves like a local one, lasts, and gives the terminal back.
 * Method: two nodes, and a shell in a private tmux server, whose screen the tests read.
 * @module-tag smoke
 */
import { execFileSync } from "node:child_process";
import { randomUUID } from "node:crypto";
import { existsSync, mkdtempSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { stripVTControlCharacters } from "node:util";

import { expect, onTestFinished, test } from "vitest";

import { launcher } from "../../support/cli.ts";
import { eventually } from "../../support/eventually.ts";
import { needs } from "../../support/needs.ts";
import { keeperPid } from "../../support/node.ts";
import { onHost, usePair } from "./pair.ts";

needs("tmux");

const bash = "env PS1=far: HISTFILE= bash --norc";
/** Attaching resizes the terminal, on which bash may redraw a line that was just entered. */
const newLine = "echo;";
const patient = `tty = true\nkill_grace = "10m"\ncommand = "${bash}"`;
const { pair, submit, running, log, exec: inTask } = usePair({ patient });

const numberIn = (file: string, pattern: RegExp) =>
  Number(pattern.exec(readFileSync(`/proc/${file}`, "utf8"))?.[1]);

/** The local shell is dash or alike, which does not repair the terminal. It has no job control. */
function openTerminal() {
  const server = ["-u", "-S", join(pair.directory, randomUUID().slice(0, 8)), "-f", "/dev/null"];
  const env = { ...process.env, BLANKET_URL: pair.entry.url, LC_ALL: "C.UTF-8" };
  const tmux = (...args: string[]) =>
    execFileSync("tmux", [...server, ...args], { env, encoding: "utf8" });
  const ask = (format: string) => tmux("display-message", "-p", format).trim();
  tmux("new-session", "-d", "-x", "100", "-y", "30", "env", "PS1=near:", "sh", "-i", "+m");
  onTestFinished(() => void tmux("kill-server"));
  const shows = (pattern: RegExp) =>
    eventually(`the screen shows ${pattern}`, () => {
      const screen = tmux("capture-pane", "-p", "-J").replaceAll(/ +$/gm, "").trimEnd();
      const found = pattern.exec(screen);
      if (found === null) throw new Error(screen);
      return found;
    });
  const press = (...keys: string[]) => void tmux("send-keys", ...keys);
  const enter = (line: string, pattern: RegExp) => (press(line, "Enter"), shows(pattern));
  const modes = () => execFileSync("stty", ["-g", "-F", ask("#{pane_tty}")], { encoding: "utf8" });
  const [before, shell] = [modes(), ask("#{pane_pid}")];
  return {
    tmux,
    ask,
    shows,
    press,
    enter,
    blanket: (args: string, pattern: RegExp) =>
      enter(`clear; '${launcher}' ${args}; echo code $?`, pattern),
    client: () => numberIn(`${shell}/task/${shell}/children`, /(\d+)/),
    async endsWith(code: number | string) {
      await shows(new RegExp(`code ${code}\\nnear:$`));
      expect([modes(), ask("#{alternate_on}#{cursor_flag}")]).toEqual([before, "01"]);
    },
  };
}

async function openShell() {
  const terminal = openTerminal();
  const run = `run -i -t node:otter -- 'stty size; ${bash}'`;
  const [, id = ""] = await terminal.blanket(run, /(\w+) is starting[^]*far:$/);
  onTestFinished(async () => {
    await pair.client.cancelTask(id).catch(() => undefined);
  });
  return { ...terminal, id };
}

test("tasks that reserve resources have tmux servers of their own, which end with them", async () => {
  const inside = "tmux -f /dev/null new -d -s $NAME 'sleep 600' && echo $TMUX_TMPDIR; sleep 600";
  async function start(NAME: string) {
    const { id } = await running(inside, { resources: { cpus: 0.1 }, environment: { NAME } });
    const sockets = await eventually("tmux runs", async () => (await log(id)).trim() || undefined);
    return { id, sockets };
  }
  const sessions = async (id: string) => (await inTask(id, "tmux ls -F '#S'")).out;
  const [one, other] = [await start("one"), await start("other")];
  expect([await sessions(one.id), await sessions(other.id)]).toEqual(["one\n", "other\n"]);
  await pair.client.cancelTask(one.id);
  await eventually("its sockets are gone", () => !existsSync(one.sockets));
  expect(await sessions(other.id)).toBe("other\n");
});

test("an owner's history lasts from task to task, and other owners do not have it", async () => {
  needs("zsh");
  const HOME = mkdtempSync(join(pair.directory, "home-"));
  writeFileSync(join(HOME, ".zshrc"), "HISTFILE=~/.zsh_history SAVEHIST=9 HISTSIZE=9\n");
  async function type(user: string, line: string) {
    const made = await pair.entry.request("POST", "/token/", {
      name: line.slice(2),
      scope: "submit",
      user,
    });
    const { token } = (await made.json()) as { token: string };
    const flags = ["--token", token, "-t", "node:otter", "-e", `HOME=${HOME}`];
    const id = (await pair.cli.output("run", "-q", ...flags, "--", "true")).trim();
    await pair.entry.reaches(id, "SUCCESS");
    const command = `for shell in bash zsh; do printf '${line}-%s\\nfc -l 1\\n' $shell | $shell -i 2>/dev/null; done`;
    return (await inTask(id, command)).out.match(/\w+-(?:ba|z)sh/g);
  }
  await type("ana", ": first");
  expect(await type("ben", ": second")).toEqual(["second-bash", "second-zsh"]);
  expect(await type("ana", ": third")).toEqual([
    "first-bash",
    "third-bash",
    "first-zsh",
    "third-zsh",
  ]);
});

// moby/moby#35407 and #25450.
test("a shell has the right size from its start, and gets resizes and Ctrl-C", async () => {
  const { tmux, shows, press, enter, endsWith } = await openShell();
  await shows(/^30 100$/m);
  tmux("resize-window", "-x", "90", "-y", "20");
  await enter(`until [ "$(stty size)" = "20 90" ]; do sleep 0.05; done; echo fits`, /^fits$/m);
  await enter("sh -c 'echo asleep; exec sleep 600'", /^asleep$/m);
  press("C-c");
  await shows(/\^C\nfar:$/);
  await enter("echo got $?", /^got 130$/m);
  press("exit 7", "Enter");
  await endsWith(7);
});

test("vi survives SIGTERM to the client, which restores the terminal", async () => {
  needs("vi");
  const { id, blanket, client, shows, press, enter, endsWith } = await openShell();
  await enter("HOME=$PWD vi note", /^~\n~$/m);
  press("ihello");
  await shows(/^hello$/m);
  process.kill(client(), "SIGTERM");
  await endsWith(143);
  await blanket(`attach ${id}`, /^hello\n~$/m);
  press("Escape", ":wq", "Enter");
  await shows(/far:$/);
  await enter("echo $(cat note) again", /^hello again$/m);
  press("C-d");
  await endsWith(0);
});

// crigler/dtach#23 and mobile-shell/mosh#980.
test("`attach` restores modes that are older than the recent output, and detaching resets them", async () => {
  const { id, ask, blanket, press, enter, endsWith } = await openShell();
  const flags = () =>
    ask("#{alternate_on}#{keypad_cursor_flag}#{keypad_flag}#{mouse_sgr_flag}#{cursor_flag}");
  const setModes = String.raw`printf "\033[?1049;1;1000;1006h\033=\033[?25l"`;
  await enter(`sh -c '${setModes}; seq 40000; read go'`, /^40000$/m);
  press("C-]", "d");
  await endsWith(0);
  expect(flags()).toBe("00001");
  await blanket(`attach ${id}`, /^40000$/m);
  expect(flags()).toBe("11110");
});

test.each([
  ["a prompt alone", "", false],
  ["a program on the alternate screen redraw", String.raw`\033[?1049h`, true],
  ["a program that hides the cursor redraw", String.raw`\033[?25l`, true],
])("`attach` lets %s", async (_title, modes, isResized) => {
  const { id, blanket, press, enter, endsWith } = await openShell();
  const count = "trap 'echo resized' WINCH; echo ready; while :; do sleep 0.1; echo -n .; done";
  await enter(`(printf '${modes}'; ${count})`, /^ready$/m);
  press("C-]", "d");
  await endsWith(0);
  await enter("clear", /^near:$/);
  await blanket(`attach ${id}`, /^ready$/m);
  // The new line follows any resize, and the second dot after it follows the trap.
  const [screen] = await enter("", /^ready\n[^]*\n\.{2,}$/m);
  expect(screen.includes("resized")).toBe(isResized);
});

test("`attach` reaches Python's debugger in a task with --tty", async () => {
  needs("python3");
  const program = "x = 6; breakpoint(); print('x is', x)";
  const { id } = await running(`python3 -c "${program}"`, { tty: true });
  const { blanket, press, enter, endsWith } = openTerminal();
  // This terminal has another size, and readline loses the byte that a resize interrupts.
  await eventually("it prompts", async () =>
    stripVTControlCharacters(await log(id)).endsWith("(Pdb) "),
  );
  await blanket(`attach ${id}`, /\(Pdb\)$/);
  await enter("p x * 7", /^42$/m);
  press("c", "Enter");
  await endsWith(0);
  expect(await log(id)).toContain("42\n");
});

// moby/moby#19835.
test("a detached shell goes on, and `attach` shows its recent screen", async () => {
  const { id, blanket, press, enter, endsWith } = await openShell();
  await enter("kept=frog; echo a $kept", /^a frog$/m);
  press("C-]", "d");
  await endsWith(0);
  await blanket(`shell ${id}`, /[$#%]$/);
  press("exit 4", "Enter");
  await endsWith(4);
  await blanket(`attach ${id}`, /^a frog\nfar:$/m);
  await enter(`${newLine} echo same $kept`, /^same frog$/m);
});

test("a wait says why, and its keys work", async () => {
  const busy = { ports: ["web=18123"] };
  const { id: holder } = await running(undefined, busy);
  const ahead = await submit("true", busy);
  const { blanket, shows, press, enter, endsWith } = openTerminal();
  const flags = "-t node:otter --expose web=18123";
  const waiting = /(\w+) is waiting: .*18123[^]*number 2 in the queue.*$/;
  const [, id = ""] = await blanket(`run -i ${flags} -- '${bash}'`, waiting);
  onTestFinished(async () => {
    await pair.client.cancelTask(id).catch(() => undefined);
  });
  press("C-]", "d");
  await shows(/Ctrl-C to cancel\.\n\w+ keeps its place/);
  await endsWith(0);
  expect((await pair.client.task(id)).labels).toEqual({ detached: "true" });

  const [, other = ""] = await blanket(`run -it --gpus 9 -- bash`, /(\w+) is waiting: .*GPU/i);
  press("C-c");
  // As after any Ctrl-C, the local shell may drop the rest of its line.
  await shows(/was cancelled\.\n[^]*near:$/);
  expect((await pair.client.task(other)).state).toBe("STOPPED");

  await blanket(`attach ${id}`, waiting);
  await pair.client.cancelTask(ahead);
  await shows(/first in the queue\.$/);
  await pair.client.cancelTask(holder);
  await shows(/is starting.*\nfar:$/);
  await enter("echo got $PORT_WEB", /^got 18123$/m);
});

test("`run --here` says on a terminal why it waits", async () => {
  const { blanket, client, endsWith } = openTerminal();
  await blanket("run --here -t nobody -- true", /is waiting: no live node has tag nobody/);
  process.kill(client(), "SIGINT");
  await endsWith(130);
});

test("Docker's -it works for `run` and `exec`, also after a connection flag", async () => {
  const { blanket, client, press, enter, endsWith } = openTerminal();
  const run = `-u ${pair.entry.url} run -it -t node:otter -- '${bash}'`;
  const [, id = ""] = await blanket(run, /(\w+) is starting[^]*far:$/);
  // The launcher sets this for a node, and a line that starts with a flag may start one.
  expect(readFileSync(`/proc/${client()}/environ`, "utf8")).not.toContain("MALLOC_MMAP");
  await enter("echo kept >note; echo wrote $?", /^wrote 0$/m);
  press("exit 3", "Enter");
  await endsWith(3);
  await blanket(`exec -it ${id} 'test -t 0 && cat note'`, /^kept$/m);
  await endsWith(0);
});

test("`run -i` and `exec -it` replace an unknown TERM, and survive a command that is too large", async () => {
  const { blanket, press, enter, endsWith } = openTerminal();
  await enter("export TERM=xterm-unheard-of; echo set", /^set$/m);
  const run = `run -i --memory 100MB -t node:otter -- '${bash}'`;
  const [, id = ""] = await blanket(run, /([0-9a-f]{8}) is [^]*far:$/);
  onTestFinished(async () => {
    await pair.client.cancelTask(id).catch(() => undefined);
  });
  async function survives(): Promise<void> {
    // It blocks on the FIFO with its memory, so a node that polls cannot miss it.
    await enter(
      "clear; mkfifo f$$; dd if=/dev/zero bs=300MB count=1 1<>f$$",
      /\[blanket: killed .*limit 100 MB\)\]/,
    );
    await enter("echo alive on $TERM", /^(?:far:)?alive on xterm-256color$/m);
  }
  await survives();
  press("C-]", "d");
  await endsWith(0);
  await blanket(`exec -it ${id} '${bash}'`, /far:$/);
  await survives();
  expect(await log(id)).toContain("out of memory (limit 100 MB)");
});

test("`cancel` does not wait for the grace of an interactive bash", async () => {
  const { id } = await pair.entry.submit({ type: "patient", interactive: true, ...onHost });
  const { blanket, endsWith } = openTerminal();
  await blanket(`attach ${id}`, /far:$/);
  await pair.client.cancelTask(id);
  await endsWith("[1-9]\\d*");
  expect((await pair.entry.task(id)).state).toBe("STOPPED");
});

test("`yes` with a stalled client grows no process, and Ctrl-C still works", async () => {
  const { client, shows, press, enter } = await openShell();
  const flood = `sh -c 'echo pid $$; read go; exec yes $(printf %01000d 0)'`;
  const [, yes] = await enter(flood, /^pid (\d+)$/m);
  await enter("", /0{50}/);
  const stalled = client();
  process.kill(stalled, "SIGSTOP");
  const pids = [pair.entry.process.pid, pair.host.process.pid, keeperPid(pair.host.dataDirectory)];
  async function megabytesAfter(moreBytes: number) {
    const written = () => numberIn(`${yes}/io`, /wchar: (\d+)/);
    const goal = written() + moreBytes;
    await eventually("yes goes on", () => written() > goal, 60_000);
    return pids.map((pid) => numberIn(`${pid}/status`, /RssAnon:\s+(\d+)/) / 1024);
  }
  try {
    const [before, after] = [await megabytesAfter(40e6), await megabytesAfter(100e6)];
    expect(Math.max(...after.map((size, at) => size - Number(before[at])))).toBeLessThan(50);
  } finally {
    process.kill(stalled, "SIGCONT");
  }
  press("C-c");
  await shows(/far:$/);
  await enter("echo got $?", /^got 130$/m);
});

// kubernetes/kubectl#1208.
test("after a restart of either daemon a shell attaches again, and `exec` fails", async () => {
  const { id, press, enter, shows, endsWith } = await openShell();
  await enter("kept=frog; echo set", /^set$/m);
  for (const [role, signal] of [
    ["host", "SIGKILL"],
    ["entry", "SIGTERM"],
  ] as const) {
    const exec = pair.cli.start(["exec", id, "--", "echo up; sleep 600"]);
    await eventually("exec runs", () => exec.out() === "up\n");
    await pair[role].kill(signal);
    pair[role] = await pair[role].restart(pair.args);
    await shows(/attaching again\](?:\s*far:)*$/);
    await enter(`${newLine} echo ${role} $kept`, new RegExp(`^${role} frog$`, "m"));
    expect(await exec.ended).toMatchObject({ code: 3, err: expect.stringContaining("broke off") });
  }
  press("exit 5", "Enter");
  await endsWith(5);
});
