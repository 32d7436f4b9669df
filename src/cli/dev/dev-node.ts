import { spawn, type ChildProcess } from "node:child_process";
import { createInterface } from "node:readline";
import type { Readable, Writable } from "node:stream";

import { createClient } from "../../client/client.ts";
import { until } from "../../client/retry.ts";
import { BlanketError } from "../../core/errors.ts";

/** A `blanket node` child process of `blanket dev`. */
export interface DevNode {
  readonly name: string;
  readonly url: string;
  readonly pid: number;
  /** Resolves with the exit code or signal after the process exits and its output is flushed. */
  readonly ended: Promise<number | string>;
  /** Sends SIGTERM, which also stops the node's tasks. */
  stop(): void;
}

/** Environment variables for `blanket node`. */
type Settings = Readonly<Record<`BLANKET_${string}`, string> & { readonly BLANKET_NAME: string }>;

/**
 * Starts a node on a loopback port and prefixes its output with its name. Its banner and its JSON
 * log are shown only if `isVerbose`. A failure to start and a crash are plain text on stderr.
 */
export function startDevNode(port: number, settings: Settings, isVerbose: boolean): DevNode {
  const { BLANKET_NAME: name } = settings;
  const child = spawn(
    process.execPath,
    [...process.execArgv, ...process.argv.slice(1, 2), "node"],
    {
      env: { ...withoutOwn(process.env), ...settings, BLANKET_HTTP: `127.0.0.1:${port}` },
      // Use a separate process group, so that Ctrl-C reaches the node only once, through us.
      detached: true,
      stdio: ["ignore", "pipe", "pipe"],
    },
  );
  passOn(child.stdout, process.stdout, name, () => isVerbose);
  passOn(child.stderr, process.stderr, name, (line) => isVerbose || !line.startsWith('{"'));
  return {
    name,
    url: `http://127.0.0.1:${port}`,
    pid: child.pid ?? 0,
    ended: endOf(child),
    stop: () => void child.kill("SIGTERM"),
  };
}

/** Resolves when the node responds. @throws NODE_UNREACHABLE if it exits first */
export async function untilReady({ name, url, ended }: DevNode): Promise<void> {
  const client = createClient({ url });
  let hasEnded = false;
  void ended.then(() => (hasEnded = true));
  await until(() => {
    if (!hasEnded) return client.nodes().catch(() => false);
    throw new BlanketError("NODE_UNREACHABLE", `${name} failed to start; see its output above.`, {
      url,
    });
  }).finally(client.close);
}

/** The user's BLANKET_ variables configure their real node, not these. */
function withoutOwn(environment: NodeJS.ProcessEnv): NodeJS.ProcessEnv {
  return Object.fromEntries(
    Object.entries(environment).filter(([name]) => !name.startsWith("BLANKET_")),
  );
}

function passOn(from: Readable, to: Writable, name: string, isShown: (line: string) => boolean) {
  createInterface({ input: from }).on("line", (line) => {
    if (isShown(line)) to.write(`${name} | ${line}\n`);
  });
}

function endOf(child: ChildProcess): Promise<number | string> {
  return new Promise((resolve) => {
    child.once("error", (error) => resolve(error.message));
    child.once("close", (code, signal) => resolve(signal ?? code ?? 0));
  });
}
