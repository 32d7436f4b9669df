import { spawn } from "node:child_process";
import { once } from "node:events";

import { expect, onTestFinished } from "vitest";

import { needs } from "./needs.ts";

/** A program on a terminal of its own, which Python opens. */
export interface OnTerminal {
  /** All that it has written, with what moves the cursor. */
  out(): string;
  type(keys: string): void;
  /** Its exit code. */
  readonly ended: Promise<number | null>;
}

const program = "import pty, sys; sys.exit(pty.spawn(sys.argv[1:]) >> 8)";

/** Starts a program as if somebody sat in front of it. It is ended with the test. */
export function startOnTerminal(
  command: readonly string[],
  environment: Readonly<Record<string, string | undefined>>,
): OnTerminal {
  needs("python3");
  // Libraries treat a terminal as a pipe if CI is set.
  const env = { ...process.env, TERM: "xterm", CI: undefined, ...environment };
  const child = spawn("python3", ["-c", program, ...command], {
    env,
    stdio: ["pipe", "pipe", "inherit"],
  });
  onTestFinished(() => void child.kill("SIGKILL"));
  let out = "";
  child.stdout.setEncoding("utf8").on("data", (chunk: string) => (out += chunk));
  return {
    out: () => out,
    type: (keys) => void child.stdin.write(keys),
    ended: once(child, "close").then(([code]) => code as number | null),
  };
}

/** The one line with which the CLI must refuse a command line, with exit code 2. */
export async function refusalOnTerminal(launcher: string, line: string): Promise<string> {
  const terminal = startOnTerminal([launcher, ...line.split(" ")], { BLANKET_URL: "127.0.0.1:1" });
  const code = await terminal.ended;
  expect({ line, code, out: terminal.out() }).toEqual({
    line,
    code: 2,
    out: expect.stringMatching(/^blanket: [^\n]+\r\n$/),
  });
  return terminal.out();
}
