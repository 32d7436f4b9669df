// One connection to a host, so that ssh asks for a password only once.

import { spawn } from "node:child_process";
import { createReadStream } from "node:fs";
import { createInterface } from "node:readline";

import type { Archive } from "./archive.ts";
import { type HostFacts, readHostFacts } from "./host-facts.ts";
import { hostCommand, hostScript } from "./host-script.ts";
import { failure, marker, type Note, type Outcome, type Request } from "./request.ts";

export interface Session {
  /** Call this first. @throws INSTALL_FAILED */
  facts(): Promise<HostFacts>;
  /** Has the archive's version, or else the installed one, carry out the request. */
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
}

const defaultSsh = "ssh -T -o ConnectTimeout=20 -o ServerAliveInterval=15";
const stderrCharactersMax = 4_000;

export function openSession({ host, ssh, isSystem }: Connection, note: Note): Session {
  const command = hostCommand(isSystem);
  const words = host === undefined ? [command] : [`${ssh ?? defaultSsh} "$@"`, "sh", host, command];
  const child = spawn("/bin/sh", ["-c", `exec ${words[0]}`, ...words.slice(1)]);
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
    throw failure(whyEnded(host, wanted === "hello", stderr));
  }

  return {
    async facts() {
      await until("hello");
      const askedAt = Date.now();
      child.stdin.write("\n");
      await until("facts");
      return readHostFacts(told, askedAt, Date.now());
    },
    async run(request, { current, prefix, isSystem: asSystem }, archive) {
      const dry = request.action === "upgrade" && request.isDryRun ? "yes" : "";
      child.stdin.write(`${archive?.version ?? current} ${archive?.sizeBytes ?? 0} ${dry}\n`);
      if (archive) createReadStream(archive.path).pipe(child.stdin, { end: false });
      await until("unpacked");
      child.stdin.end(JSON.stringify({ ...request, prefix, isSystem: asSystem }));
      return JSON.parse(await until("done")) as Outcome;
    },
    async close() {
      child.stdin.destroy();
      await ended;
    },
  };
}

function whyEnded(host: string | undefined, isAtLogin: boolean, stderr: string): string {
  const lines = stderr.split(/\r?\n/).filter((line) => line.trim() !== "");
  const said = lines.find((line) => /^\w*Error\b/.test(line)) ?? lines.at(-1) ?? "no message";
  if (!isAtLogin) return `the setup ended early (${said}); run the command again.`;
  return `cannot log in (${said}). Check that \`ssh ${host} true\` works; --ssh takes other options.`;
}
