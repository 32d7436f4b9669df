import { type ChildProcess, spawn } from "node:child_process";
import { totalmem } from "node:os";
import { isAbsolute } from "node:path";

import { formatDuration } from "../../core/duration.ts";
import { orUndefined } from "../../core/errors.ts";
import {
  basicCardFields,
  cardFields,
  parseCards,
  parseProcesses,
  processFields,
  withInstances,
} from "../../core/gpu/smi.ts";
import { limits } from "../../core/limits.ts";
import type { GpuReading, Gpus } from "../../ports/gpus.ts";
import { createOriginFinder, type FindUser, seesAllProcesses } from "./origins.ts";

interface NvidiaOptions {
  readonly environment: Readonly<Record<string, string | undefined>>;
  readonly timeoutMs?: number;
}

interface Answer {
  readonly exitCode: number | null;
  readonly stdout: string;
  readonly stderr: string;
}

const invalidArgument = 2;
const csvFormat = "--format=csv,noheader,nounits";

export function createNvidiaGpus(
  { findUser }: { readonly findUser: FindUser },
  { environment, timeoutMs = limits.gpuQueryMsMax }: NvidiaOptions,
): Gpus & { stop(): void } {
  const PATH = (environment["PATH"] ?? "").split(":").filter(isAbsolute).join(":");
  const env = { PATH, LD_LIBRARY_PATH: environment["LD_LIBRARY_PATH"] };
  const children = new Set<ChildProcess>();
  const withOrigins = createOriginFinder(findUser);
  const isComplete = seesAllProcesses();
  let isStopped = false;
  let hasMig = false;

  async function run(flags: readonly string[], withinMs: number): Promise<Answer> {
    if (isStopped) throw new Error("the node is stopping");
    const child = spawn("nvidia-smi", flags, { env, cwd: "/", detached: true });
    if (child.pid !== undefined) children.add(child);
    child.once("close", () => children.delete(child));
    return answerOf(child, withinMs);
  }

  async function read(withinMs: number): Promise<GpuReading> {
    const call = (...flags: readonly string[]) => run(flags, withinMs);
    if (children.size >= limits.gpuQueriesMax) return failure("it hangs, and cannot be killed");
    // The calls run together, because a GPU task may be waiting for the answer.
    const [answer, apps, list] = await Promise.all([
      queryCards(call),
      call(`--query-compute-apps=${processFields}`, csvFormat),
      hasMig ? call("-L") : undefined,
    ]);
    // If one card is lost, the call fails but may still list the others.
    let cards = parseCards(answer.stdout, totalmem());
    if (cards.length === 0) return failure(complaintOf(answer));
    hasMig = cards.some(({ isMig }) => isMig);
    if (hasMig) cards = withInstances(cards, (list ?? (await call("-L"))).stdout);
    if (cards.some(({ isMig, isFaulty, instances }) => isMig && !isFaulty && !instances))
      return failure("-L does not list the MIG instances");
    const processes = await withOrigins(parseProcesses(apps.stdout));
    return { kind: "listed", cards, processes, isComplete };
  }

  return {
    read: (withinMs = timeoutMs) => read(withinMs).catch((error: Error) => failure(error.message)),
    stop() {
      isStopped = true;
      for (const child of children) abandon(child);
    },
  };
}

async function queryCards(call: (...flags: string[]) => Promise<Answer>): Promise<Answer> {
  const answer = await call(`--query-gpu=${cardFields}`, csvFormat);
  if (answer.exitCode !== invalidArgument) return answer;
  return call(`--query-gpu=${basicCardFields}`, csvFormat);
}

function answerOf(child: ChildProcess, timeoutMs: number): Promise<Answer> {
  const { promise, resolve, reject } = Promise.withResolvers<Answer>();
  const output = { stdout: "", stderr: "" };
  child.once("error", reject);
  child.once("close", (exitCode) => resolve({ exitCode, ...output }));
  for (const name of ["stdout", "stderr"] as const) {
    child[name]?.setEncoding("utf8").on("data", (text: string) => {
      if (output[name].length < limits.gpuAnswerCharactersMax) output[name] += text;
    });
  }
  const timer = setTimeout(() => {
    abandon(child);
    reject(new Error(`no answer within ${formatDuration(timeoutMs)}`));
  }, timeoutMs).unref();
  return promise.finally(() => clearTimeout(timer));
}

/** Does not wait for the exit: a process that hangs in the driver survives SIGKILL. */
function abandon(child: ChildProcess): void {
  const { pid } = child;
  // The whole group, because `nvidia-smi` may be a wrapper script.
  if (pid !== undefined) orUndefined(() => process.kill(-pid, "SIGKILL"));
  child.unref();
  for (const stream of child.stdio) stream?.destroy();
}

function complaintOf({ exitCode, stdout, stderr }: Answer): string {
  if (exitCode === 0) return "it lists no GPU";
  const ending = exitCode === null ? "it crashed" : `exit code ${exitCode}`;
  return stdout.trim() || stderr.trim() || ending;
}

function failure(reason: string): GpuReading {
  const [line = ""] = reason.split(/\p{C}/u);
  const problem = `nvidia-smi failed: ${line.replace(/\.$/, "")}`;
  return { kind: "failed", problem: problem.slice(0, limits.gpuProblemCharactersMax) };
}
