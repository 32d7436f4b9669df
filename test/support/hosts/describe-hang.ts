import { type ChildProcess, spawnSync } from "node:child_process";
import { globSync, readFileSync } from "node:fs";
import { basename } from "node:path";

import { orUndefined } from "../../../src/core/errors.ts";
import { isFinal, taskStates } from "../../../src/core/task/state.ts";
import { type Ended, launcher, type Started } from "../cli.ts";
import type { Host } from "./network.ts";
import { processesOf } from "./processes-of.ts";

interface HungCommand {
  readonly words: readonly string[];
  readonly child: ChildProcess;
  /** Its stdout and stderr so far. */
  readonly output: string;
}

interface HostLogs {
  readonly host: Host;
  /** Glob patterns. */
  readonly logs: readonly string[];
  /** The directory of its journal, if it has systemd. */
  readonly journal?: string;
}

export interface HangWatch {
  /** Closes the command's stdin and waits for it. A hang rejects with a report. */
  ended(words: readonly string[], command: Started): Promise<Ended>;
  /** Call it after each test, because `eventually` would take a hang for one failed look. */
  throwIfHung(this: void): void;
}

/** The slowest command installs two hosts. A test has 600 s, and must live to report a hang. */
const hungAfterMs = 300_000;
/** Limits each command that gathers facts, because it may hang for the same reason. */
const lookMsMax = 15_000;
const logLines = 20;
const journalLines = 60;

/** The first host's node is asked about tasks, with the variables of `env`. */
export function watchHangs(hosts: readonly HostLogs[], env: NodeJS.ProcessEnv): HangWatch {
  const hangs: Error[] = [];
  return {
    ended: (words, { child, ended }) =>
      new Promise((resolve, reject) => {
        child.stdin?.end();
        let output = "";
        for (const stream of [child.stdout, child.stderr])
          stream?.on("data", (chunk: string) => (output += chunk));
        const timer = setTimeout(() => {
          const hang = new Error(describeHang({ words, child, output }, hosts, env));
          hangs.push(hang);
          reject(hang);
          child.kill("SIGKILL");
        }, hungAfterMs).unref();
        ended.finally(() => clearTimeout(timer)).then(resolve, reject);
      }),
    throwIfHung() {
      const [first] = hangs.splice(0);
      if (first !== undefined) throw first;
    },
  };
}

/** The last lines of the journal in a directory, without those about each login. */
export function journalOf(directory: string): string {
  const lines = look("journalctl", ["--directory", directory, "--lines=2000"]).split("\n");
  const isAboutLogin = /sshd\[\d+\]: (?:Accepted|Received|Disconnected|pam_)|\b[sS]ession[ -]c?\d/;
  return lines
    .filter((line) => !isAboutLogin.test(line))
    .slice(-journalLines)
    .join("\n");
}

/** The first four lines suit CI's summary, which prints only 300 characters of each. */
function describeHang(
  { words, child, output }: HungCommand,
  hosts: readonly HostLogs[],
  env: NodeJS.ProcessEnv,
): string {
  const enter = hosts[0]?.host.enter ?? [];
  const blanket = (...more: string[]) => look("nsenter", [...enter, launcher, ...more], env);
  const threads = threadsOf(child);
  const processes = hosts.map(({ host }) => ({ host, list: listProcesses(host) }));
  const programs = processes.map(({ host, list }) => `${host.name}: ${programsIn(list)}`);
  const unfinished = taskStates.filter((state) => !isFinal(state)).join(",");
  const ids = blanket("ps", "-q", "-s", unfinished).match(/^[\da-f-]{8,}$/gm) ?? [];
  const reasons = ids.map((id) => blanket("why", id));
  const tasks = reasons.map((reason) => reason.split("\n")[0]).join(" | ");
  return [
    `hung with the threads [${threads}]: ${words.map((word) => basename(word)).join(" ")}`,
    `its output ends with ${JSON.stringify(output.slice(-240))}`,
    `unfinished tasks: ${tasks || "none listed"}`,
    programs.join("; "),
    section("command", words.join(" ")),
    section("output", output),
    ...reasons.map((reason) => section("why", reason)),
    section("nodes", blanket("ls", "nodes")),
    ...processes.map(({ host, list }) => section(`processes of ${host.name}`, list)),
    ...globSync(hosts.flatMap(({ logs }) => logs)).map((path) => section(path, tailOf(path))),
    ...hosts.flatMap(({ host, journal }) =>
      journal === undefined ? [] : [section(`journal of ${host.name}`, journalOf(journal))],
    ),
  ].join("\n");
}

function section(title: string, text: string): string {
  return `--- ${title}\n${text}`;
}

function look(program: string, words: readonly string[], env = process.env): string {
  const options = { env, encoding: "utf8", timeout: lookMsMax, killSignal: "SIGKILL" } as const;
  const { stdout, stderr, error } = spawnSync(program, words, options);
  return [stdout, stderr, error?.message].join("").trim();
}

/** Each with what it waits in. A Node.js whose main thread waits in a futex is deadlocked. */
function threadsOf({ pid, exitCode, signalCode }: ChildProcess): string {
  const end = exitCode ?? signalCode;
  if (end !== null) return `none: it ended with ${end}, but another process holds its output`;
  const lines = look("ps", ["-L", "-o", "comm=,wchan:20=", "-p", String(pid)]).split("\n");
  return [...new Set(lines.map((line) => line.replace(/\s+/, ":")))].join(" ");
}

function listProcesses({ pid }: Host): string {
  const columns = "pid,ppid,stat,etime,time,wchan:20,args";
  return look("ps", ["-ww", "--forest", "-o", columns, "-p", processesOf(pid).join(",")]);
}

/** Blanket's own processes, such as `node, keeper, service setup`. */
function programsIn(list: string): string {
  const pattern = /(?<=blanket )node\b|keeper(?=\/main)|(?<=entry\.cjs )\w+(?: \w+)?/g;
  return list.match(pattern)?.join(", ") ?? "nothing of Blanket";
}

function tailOf(path: string): string {
  const text = orUndefined(() => readFileSync(path, "utf8")) ?? "";
  return text.trimEnd().split("\n").slice(-logLines).join("\n");
}
