import { spawn, type ChildProcess } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, readFileSync } from "node:fs";
import { createServer } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { fileURLToPath } from "node:url";

import type { TaskView } from "../../src/core/task/task-view.ts";
import { backsOff } from "./back-off.ts";
import { eventually } from "./eventually.ts";
import { isAlive, processesWith } from "./keeper.ts";
import { removeDirectory } from "./temp-directory.ts";

const launcher = fileURLToPath(new URL("../../bin/blanket", import.meta.url));

export interface TestNodeOptions {
  /** Program and first arguments in place of `bin/blanket`. */
  readonly program?: readonly string[];
  /** Further arguments of `blanket node`. */
  readonly args?: readonly string[];
  readonly environment?: Readonly<Record<string, string>>;
  readonly cwd?: string;
  /** Where REST listens, beside loopback; default: nowhere. */
  readonly host?: "0.0.0.0";
  readonly port?: number;
  readonly dataDirectory?: string;
  /** How long it may take until it is ready, where many start on one machine. */
  readonly readyWithinMs?: number;
  /** `live` is for a node that will not become ready. */
  readonly waitsFor?: "live" | "ready";
}

/** A real `blanket node` with its own data directory and port. */
export interface TestNode {
  readonly url: string;
  readonly port: number;
  readonly dataDirectory: string;
  readonly process: ChildProcess;
  /** What it has written so far. */
  output(): string;
  request(method: string, path: string, body?: unknown): Promise<Response>;
  submit(body: Record<string, unknown>): Promise<TaskView>;
  task(id: string): Promise<TaskView>;
  /** The task once it is in one of the states. */
  reaches(id: string, ...states: readonly string[]): Promise<TaskView>;
  /** Ends the daemon with a signal and waits until it is gone. */
  kill(signal: NodeJS.Signals): Promise<void>;
  /** Starts another daemon on the same data directory and port. */
  restart(args?: readonly string[], program?: readonly string[]): Promise<TestNode>;
  /** Ends daemon, tasks and keeper, and removes the data directory. */
  dispose(): Promise<void>;
}

/** A start needs 2 s of CPU time, and many nodes share two cores with the rest of CI. */
const readyWithinMs = 60_000;

/** Starts a node and waits until it is ready. */
export async function startTestNode(options: TestNodeOptions = {}): Promise<TestNode> {
  const dataDirectory = options.dataDirectory ?? mkdtempSync(join(tmpdir(), "blanket-node-"));
  const port = options.port ?? (await freePort());
  const { child, output } = launch(options, dataDirectory, port);
  const url = `http://127.0.0.1:${port}`;
  const isReady = async () => {
    if (child.exitCode !== null) return true;
    const answer = await fetch(`${url}/health/${options.waitsFor ?? "ready"}`);
    if (answer.status !== 200) throw new Error(await answer.text());
    return true;
  };
  try {
    await eventually("the node is ready", isReady, options.readyWithinMs ?? readyWithinMs);
  } catch (error) {
    // Nobody else knows of it.
    child.kill("SIGKILL");
    throw new Error(`blanket node did not get ready: ${output()}`, { cause: error });
  }
  if (child.exitCode !== null) throw new Error(`blanket node ended: ${output()}`);
  return testNode({ ...options, dataDirectory, port }, { child, output, url });
}

/** Characters that are kept of what a node writes, the last ones: some live for days. */
const outputMax = 10_000_000;

function launch(options: TestNodeOptions, dataDirectory: string, port: number) {
  const { args = [], environment = {}, cwd = dataDirectory, host = "127.0.0.1" } = options;
  const [program = launcher, ...first] = options.program ?? [launcher];
  const fixed = ["node", "--data", dataDirectory, "--http", `${host}:${port}`];
  const child = spawn(program, [...first, ...fixed, ...args], {
    cwd,
    env: { ...process.env, ...environment },
    stdio: ["ignore", "pipe", "pipe"],
  });
  let text = "";
  for (const stream of [child.stdout, child.stderr]) {
    stream.setEncoding("utf8").on("data", (chunk: string) => {
      text += chunk;
      if (text.length > 2 * outputMax) text = text.slice(-outputMax);
    });
  }
  return { child, output: () => text };
}

function testNode(
  options: TestNodeOptions & { readonly dataDirectory: string; readonly port: number },
  running: { readonly child: ChildProcess; readonly output: () => string; readonly url: string },
): TestNode {
  const { dataDirectory, port } = options;
  const { child, output, url } = running;

  async function kill(signal: NodeJS.Signals): Promise<void> {
    if (child.exitCode !== null || child.signalCode !== null) return;
    const ended = once(child, "exit");
    child.kill(signal);
    await ended;
  }

  return {
    url,
    port,
    dataDirectory,
    process: child,
    output,
    ...nodeApi(url, () => `exit code ${child.exitCode}, output:\n${output().slice(-2_000)}`),
    kill,
    async restart(args = options.args ?? [], program = options.program ?? [launcher]) {
      return startTestNode({ ...options, args, program });
    },
    async dispose() {
      await kill("SIGKILL");
      await removeAll(dataDirectory);
    },
  };
}

export type NodeApi = Pick<TestNode, "request" | "submit" | "task" | "reaches">;

/** `describe` tells what became of a node that does not answer. */
export function nodeApi(url: string, describe = () => ""): NodeApi {
  const request: NodeApi["request"] = (method, path, body) =>
    fetch(url + path, {
      method,
      ...(body === undefined ? {} : { body: JSON.stringify(body) }),
    }).catch((error: Error) => {
      error.message += ` (${method} ${url}${path}) ${describe()}`;
      throw error;
    });

  async function task(id: string): Promise<TaskView> {
    const answer = await request("GET", `/task/${id}`);
    if (!answer.ok) throw new Error(`${id}: ${answer.status} ${await answer.text()}`);
    return (await answer.json()) as TaskView;
  }

  return {
    request,
    task,
    async submit(body) {
      let answer = await request("POST", "/task/", body);
      while (await backsOff(answer)) answer = await request("POST", "/task/", body);
      if (!answer.ok) throw new Error(`${answer.status} ${await answer.text()}`);
      return (await answer.json()) as TaskView;
    },
    reaches: (id, ...states) =>
      eventually(`${id} reaches ${states.join(" or ")}`, async () => {
        const now = await task(id);
        return states.includes(now.state) && now;
      }),
  };
}

/** Ends whatever runs for a data directory, daemons included, and removes it. */
export async function removeAll(dataDirectory: string): Promise<void> {
  await killKeeper(dataDirectory);
  // A process can fork after the scan, and finishes its system call after the signal.
  await eventually(`nothing runs in ${dataDirectory}`, () => {
    const left = processesWith(dataDirectory);
    for (const pid of left) endProcess(pid);
    return left.length === 0;
  });
  await removeDirectory(dataDirectory);
}

/** Ends the keeper of a data directory as a crash would, and waits until it is gone. */
export async function killKeeper(dataDirectory: string): Promise<void> {
  const pid = keeperPid(dataDirectory);
  if (pid === undefined || !isAlive(pid)) return;
  endProcess(pid);
  await eventually("the keeper is gone", () => !isAlive(pid));
}

function endProcess(pid: number): void {
  try {
    process.kill(pid, "SIGKILL");
  } catch {
    // It has ended meanwhile.
  }
}

/** Process id of the keeper of a data directory, where one was started. */
export function keeperPid(dataDirectory: string): number | undefined {
  try {
    return Number(readFileSync(join(dataDirectory, "keeper", "pid"), "utf8"));
  } catch {
    return undefined;
  }
}

/**
 * A port that nobody listens on now. Below those that the system hands out by itself: a test that
 * starts a node anew must find its port free still.
 */
export async function freePort(): Promise<number> {
  for (;;) {
    const port = ownPorts.pop();
    if (port === undefined) await reservePorts();
    else if (await isFree(port)) return port;
  }
}

const ownPorts: number[] = [];
const portsPerBlock = 50;

/**
 * A node takes seconds to bind its port. If another test process chose the same one meanwhile, both
 * tests would talk to one node. So a process holds an abstract socket for each block that it uses.
 */
async function reservePorts(): Promise<void> {
  const first = 10_240 + portsPerBlock * Math.floor(Math.random() * 400);
  const lock = createServer().listen(`\0blanket-test-ports-${first}`).unref();
  try {
    await once(lock, "listening");
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === "EADDRINUSE") return;
    throw error;
  }
  ownPorts.push(...Array.from({ length: portsPerBlock }, (_, index) => first + index));
}

async function isFree(port: number): Promise<boolean> {
  const server = createServer().listen(port, "127.0.0.1");
  try {
    await once(server, "listening");
  } catch {
    return false;
  }
  server.close();
  await once(server, "close");
  return true;
}
