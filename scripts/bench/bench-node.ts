import { spawn, type ChildProcess } from "node:child_process";
import { once } from "node:events";
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { createServer } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as delay } from "node:timers/promises";
import { fileURLToPath } from "node:url";

/** The launcher that users start, which the build of this checkout stands behind. */
export const launcher = fileURLToPath(new URL("../../bin/blanket", import.meta.url));

/** `checkout` selects another build than this one. */
export function launcherOf(checkout: string | undefined): string {
  return checkout === undefined ? launcher : join(checkout, "bin/blanket");
}

/** The task that everything here runs: as cheap as a task type allows. */
export const noopType = "noop";
/** What is executed for it: dash or bash in the shape of `sh`, the shell's own `true`. */
export const noopArgv = ["sh", "-c", "true"] as const;

/** Settings of whoever runs this would be measured, too. */
export const ownSettings = ["--config", "/dev/null"] as const;

/** A real node that runs, reached over REST alone. */
export interface LiveNode {
  readonly url: string;
  readonly pid: number;
  /** How many tasks are in the state. */
  count(state: string): Promise<number>;
  keeperPid(): Promise<number>;
}

/** One in a directory of its own. */
export interface BenchNode extends LiveNode {
  readonly directory: string;
  /** From the start of the launcher until the node said that it was ready. */
  readonly startedInMs: number;
  /** Stops node and keeper; the directory stays. */
  stop(): Promise<void>;
}

const removal = { recursive: true, force: true, maxRetries: 5 } as const;
/** Set while the directories are kept until the process exits. */
let kept: string[] | undefined;

/** On ext4 without a journal, creating files is slow for minutes after many were deleted. */
export function keepDirectoriesUntilExit(): void {
  kept = [];
  process.on("exit", () => kept?.forEach((directory) => rmSync(directory, removal)));
}

/** A directory for a node, removed after `act`. */
export async function inDirectory<T>(act: (directory: string) => Promise<T>): Promise<T> {
  const directory = mkdtempSync(join(tmpdir(), "blanket-bench-"));
  const types = join(directory, "types");
  mkdirSync(types);
  writeFileSync(join(types, `${noopType}.toml`), 'command = "true"\nexecutor = "sh"\n');
  try {
    return await act(directory);
  } finally {
    if (kept === undefined) rmSync(directory, removal);
    else kept.push(directory);
  }
}

/** Starts a node, lets `act` measure it, and stops it. */
export async function withNode<T>(
  slots: number,
  act: (node: BenchNode) => Promise<T>,
  checkout?: string,
): Promise<T> {
  return inDirectory(async (directory) => {
    const node = await startNode(directory, slots, ownSettings, checkout);
    try {
      return await act(node);
    } finally {
      await node.stop();
    }
  });
}

/** Starts a node on the data that may be in `directory`, and waits until it is ready. */
export async function startNode(
  directory: string,
  slots: number,
  settings: readonly string[] = ownSettings,
  checkout?: string,
): Promise<BenchNode> {
  const port = await freePort();
  const url = `http://127.0.0.1:${port}`;
  const start = performance.now();
  const child = launch(launcherOf(checkout), directory, slots, port, settings);
  await ready(child.process, child.output, `${url}/health/ready`);
  const startedInMs = performance.now() - start;
  const node = liveNode(url, child.process);
  return {
    ...node,
    directory,
    startedInMs,
    async stop() {
      const keeper = await node.keeperPid();
      const ended = once(child.process, "exit");
      child.process.kill("SIGTERM");
      await ended;
      if (!Number.isNaN(keeper)) await waitUntilGone(keeper);
    },
  };
}

/** What is asked of the node that `child` is. */
export function liveNode(url: string, { pid = Number.NaN }: ChildProcess): LiveNode {
  const get = async (path: string): Promise<unknown> => (await fetch(url + path)).json();
  return {
    url,
    pid,
    count: async (state) => Number(await get(`/task/?states=${state}&count=true`)),
    async keeperPid() {
      const { runner } = (await get("/ops/status/")) as { runner: { keeperPid: number | null } };
      return runner.keeperPid ?? Number.NaN;
    },
  };
}

function launch(
  program: string,
  directory: string,
  slots: number,
  port: number,
  settings: readonly string[],
) {
  const args = ["node", "--data", join(directory, "data"), "--types", join(directory, "types")];
  args.push(
    ...settings,
    "--http",
    `127.0.0.1:${port}`,
    "--listen",
    "127.0.0.1:0",
    "--slots",
    `${slots}`,
    "--name",
    "bench",
  );
  const child = spawn(program, args, { cwd: directory, stdio: ["ignore", "pipe", "pipe"] });
  let text = "";
  for (const stream of [child.stdout, child.stderr]) {
    stream.setEncoding("utf8").on("data", (chunk: string) => {
      text = (text + chunk).slice(-10_000);
    });
  }
  return { process: child, output: () => text };
}

async function ready(child: ChildProcess, output: () => string, url: string): Promise<void> {
  const deadline = performance.now() + 180_000;
  while (performance.now() < deadline) {
    if (child.exitCode !== null) throw new Error(`The node exited during startup: ${output()}`);
    const answer = await fetch(url).catch(() => undefined);
    await answer?.arrayBuffer();
    if (answer?.ok === true) return;
    await delay(5);
  }
  child.kill("SIGKILL");
  throw new Error(`The node was not ready after 3 minutes: ${output()}`);
}

/** Waits for a keeper, which ends by itself when it has nothing to do, and ends it where not. */
export async function waitUntilGone(pid: number): Promise<void> {
  try {
    for (let waits = 0; waits < 200; waits += 1) {
      process.kill(pid, 0);
      await delay(50);
    }
    process.kill(pid, "SIGKILL");
  } catch {
    // It is gone.
  }
}

/** A port on loopback that nothing listens on. */
export async function freePort(): Promise<number> {
  const server = createServer().listen(0, "127.0.0.1");
  await once(server, "listening");
  const address = server.address();
  server.close();
  await once(server, "close");
  if (address === null || typeof address === "string") throw new Error("No port is free.");
  return address.port;
}
