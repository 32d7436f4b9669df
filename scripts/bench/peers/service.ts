import { spawn } from "node:child_process";
import { once } from "node:events";
import { createInterface } from "node:readline";

import { freePort } from "../bench-node.ts";

/** Sends a line to a program and returns the next line that it prints. */
export type Ask = (line: string) => Promise<string>;

interface Service {
  readonly argv: readonly [string, ...string[]];
  readonly directory: string;
  /** Matches the line on stdout after which the program can be used. */
  readonly ready: RegExp;
}

/** Starts a program, lets `act` use it once it is ready, and ends it with its children. */
export async function withService<T>(
  { argv: [program, ...args], directory, ready }: Service,
  act: (ask: Ask) => Promise<T>,
): Promise<T> {
  const child = spawn(program, args, { cwd: directory, detached: true });
  await once(child, "spawn");
  const closed = once(child, "close");
  let said = "";
  const remember = (text: string) => {
    said = (said + text).slice(-4_000);
  };
  child.stderr.setEncoding("utf8").on("data", remember);
  child.stdin.on("error", (error) => remember(error.message));
  const lines = createInterface({ input: child.stdout })[Symbol.asyncIterator]();
  async function nextLine(): Promise<string> {
    const { done, value } = await lines.next();
    if (done !== true) return value;
    await closed;
    const status = child.exitCode ?? child.signalCode;
    // The table shows only the first line of an error.
    throw new Error(`${program} exited with ${status}: ${said.trim().split("\n").at(-1)}\n${said}`);
  }
  try {
    for (let line = ""; !ready.test(line); line = await nextLine()) remember(`${line}\n`);
    return await act((line) => {
      child.stdin.write(`${line}\n`);
      return nextLine();
    });
  } finally {
    const isRunning = child.exitCode === null && child.signalCode === null;
    if (isRunning) process.kill(-Number(child.pid), "SIGKILL");
    await closed;
  }
}

/** Runs a Redis that syncs every write before it answers, as Blanket does. */
export async function withRedis<T>(
  directory: string,
  act: (port: number) => Promise<T>,
): Promise<T> {
  const port = await freePort();
  const address = ["--bind", "127.0.0.1", "--port", `${port}`];
  const durable = ["--appendonly", "yes", "--appendfsync", "always", "--save", ""];
  const argv = ["redis-server", ...address, ...durable] as const;
  return withService({ argv, directory, ready: /Ready to accept connections/ }, () => act(port));
}
