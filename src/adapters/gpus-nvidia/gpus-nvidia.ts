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
} from "../../core/gpu/smi.ts";
import { limits } from "../../core/limits.ts";
import type { GpuReading, Gpus } from "../../ports/gpus.ts";
import { createOriginFinder, type FindUser } from "./origins.ts";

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

export function createNvidiaGpus(
  { findUser }: { readonly findUser: FindUser },
  { environment, timeoutMs = limits.gpuQueryMsMax }: NvidiaOptions,
): Gpus & { stop(): void } {
  const PATH = (environment["PATH"] ?? "").split(":").filter(isAbsolute).join(":");
  const env = { PATH, LD_LIBRARY_PATH: environment["LD_LIBRARY_PATH"] };
  const children = new Set<ChildProcess>();
  const withOrigins = createOriginFinder(findUser);
  let isStopped = false;

  function query(flag: string): Promise<Answer> {
    if (isStopped) throw new Error("the node is stopping");
    if (children.size >= limits.gpuQueriesMax) throw new Error("it hangs, and cannot be killed");
    const flags = [flag, "--format=csv,noheader,nounits"];
    const child = spawn("nvidia-smi", flags, { env, cwd: "/", detached: true });
    if (child.pid !== undefined) children.add(child);
    child.once("close", () => children.delete(child));
    return answerOf(child, timeoutMs);
  }

  async function read(): Promise<GpuReading> {
    let answer = await query(`--query-gpu=${cardFields}`);
    if (answer.exitCode === invalidArgument) answer = await query(`--query-gpu=${basicCardFields}`);
    // If one card is lost, the call fails but may still list the others.
    const cards = parseCards(answer.stdout, totalmem());
    if (cards.length === 0) return failure(complaintOf(answer));
    const { stdout } = await query(`--query-compute-apps=${processFields}`);
    const processes = await withOrigins(parseProcesses(stdout));
    return { kind: "listed", cards, processes };
  }

  return {
    read: () => read().catch((error: Error) => failure(error.message)),
    stop() {
      isStopped = true;
      for (const child of children) abandon(child);
    },
  };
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
