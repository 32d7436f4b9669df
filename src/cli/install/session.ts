// One connection to a host, so that ssh asks for a password only once.

import { type ChildProcess, spawn } from "node:child_process";
import { createReadStream } from "node:fs";
import { createInterface } from "node:readline";

import { spawnSsh } from "../../client/connect/ssh-process.ts";
import { isOlder } from "../../config/installed.ts";
import type { Archive } from "./archive.ts";
import { type HostFacts, readHostFacts } from "./host-facts.ts";
import { hostCommand, hostScript } from "./host-script.ts";
import { absence, failure, marker, type Note, type Outcome, type Request } from "./request.ts";

export interface Session {
  /** Call this first. @throws INSTALL_FAILED */
  facts(): Promise<HostFacts>;
  /** Has the newer of the archive's version and the installed one carry out the request. */
  run(request: Request, facts: HostFacts, archive?: Archive): Promise<Outcome>;
  /** Resolves when the host has cleaned up. */
  close(): Promise<void>;
}

export interface Connection {
  /** Undefined for this machine. */
  readonly host: string | undefined;
  /** A shell command that replaces `ssh`. */
  readonly ssh: string | undefined;
  readonly isSystem: boolean;
  /** Where to install, instead of the default place. */
  readonly prefix: string | undefined;
}

/** Like scp, this turns off what belongs to an interactive login. */
const sshOptions = [
  "-T -x -o RemoteCommand=none -o ClearAllForwardings=yes -o PermitLocalCommand=no",
  "-o ConnectTimeout=20 -o ServerAliveInterval=15",
].join(" ");
/** Other programs, such as `tsh ssh`, do not take OpenSSH's options. */
const openSsh =
  /^\s*(?:(?:env|\w+=\S*|sshpass\s.*?)\s+)*(?:\S*[\\/]|"[^"]*[\\/])?ssh(?:\.exe)?"?(?:\s|$)/;
/** At a terminal, a person may be typing a password. */
const greetingSecondsMax = { piped: 45, terminal: 180 };
const stderrCharactersMax = 4_000;

function startShell({ host, ssh = "ssh", isSystem }: Connection) {
  const command = hostCommand(isSystem);
  if (host === undefined) return spawn("/bin/sh", ["-c", `exec ${command}`]);
  // ssh keeps the first value of an option, so those of `--ssh` win.
  const program = openSsh.test(ssh) ? `${ssh} ${sshOptions}` : ssh;
  return spawnSsh(program, [host, command]);
}

export function openSession(connection: Connection, note: Note): Session {
  const { host } = connection;
  const child = startShell(connection);
  const ended = new Promise<void>((resolve) => void child.once("close", () => resolve()));
  // The master of a shared connection may outlive ssh, and keep this pipe open.
  child.once("exit", () => void setTimeout(() => child.stderr.destroy(), 1_000).unref());
  const lines = createInterface({ input: child.stdout })[Symbol.asyncIterator]();
  const told: Record<string, string> = {};
  let stderr = "";
  child.stderr.on("data", (chunk) => (stderr = `${stderr}${chunk}`.slice(-stderrCharactersMax)));
  // The host's own words say why it stopped reading.
  child.stdin.on("error", () => undefined);
  child.stdin.write(hostScript);

  async function until(wanted: string): Promise<string> {
    for (let line = await lines.next(); line.done !== true; line = await lines.next()) {
      const [, kind, text = ""] = new RegExp(`${marker} (\\w+) ?(.*)`).exec(line.value) ?? [];
      if (kind === wanted) return text;
      if (kind === "failed") throw failure(text);
      if (kind === "note") note(text);
      if (kind === "fact") told[text.replace(/ .*/, "")] = text.replace(/^\S+ ?/, "");
    }
    await ended;
    throw whyEnded(host, wanted === "hello", stderr);
  }

  return {
    async facts() {
      await greeting(until("hello"), child, host);
      const askedAt = Date.now();
      child.stdin.write(`${connection.prefix ?? ""}\n`);
      await until("facts");
      return readHostFacts(told, askedAt, Date.now());
    },
    async run(request, facts, archive) {
      child.stdin.write(`${orderOf(request, facts, archive).join(" ")}\n`);
      if (archive) createReadStream(archive.path).pipe(child.stdin, { end: false });
      const target = await until("unpacked");
      const visit = { prefix: told["prefix"], isSystem: facts.isSystem, destination: host, target };
      child.stdin.end(JSON.stringify({ ...request, ...visit }));
      return JSON.parse(await until("done")) as Outcome;
    },
    async close() {
      child.stdin.destroy();
      await ended;
    },
  };
}

/** What the script unpacks, and which version it then runs. */
function orderOf(request: Request, { current, release }: HostFacts, archive: Archive | undefined) {
  const version = archive?.version ?? current;
  const isDown = archive && release && isOlder(archive.release, release);
  const isDryRun = request.action !== "uninstall" && request.isDryRun;
  return [version, archive?.sizeBytes ?? 0, isDown ? current : version, isDryRun ? "yes" : ""];
}

/** @throws INSTALL_FAILED if the script does not greet in time */
async function greeting(hello: Promise<unknown>, child: ChildProcess, host = ""): Promise<void> {
  const seconds = greetingSecondsMax[process.stdin.isTTY ? "terminal" : "piped"];
  const { promise: silence, reject } = Promise.withResolvers<never>();
  const timer = setTimeout(() => {
    reject(
      absence(
        `it did not answer within ${seconds} s. Check that \`ssh ${host} true\` ends by itself, and that no startup file of its shell waits for input.`,
      ),
    );
    child.kill("SIGKILL");
    // A wrapper's child may hold it open.
    child.stdout?.destroy();
  }, seconds * 1_000);
  await Promise.race([hello, silence]).finally(() => clearTimeout(timer));
}

function whyEnded(host: string | undefined, isAtLogin: boolean, stderr: string): Error {
  const lines = stderr.split(/\r?\n/).filter((line) => line.trim() !== "");
  const said = lines.find((line) => /^\w*Error\b/.test(line)) ?? lines.at(-1) ?? "no message";
  if (!isAtLogin) return failure(`the setup ended early (${said}); run the command again.`);
  return absence(
    `cannot log in (${said}). Check that \`ssh ${host} true\` works; --ssh takes other options.`,
  );
}
