import { hash } from "node:crypto";

import type { RunRequest } from "../../../src/ports/runner.ts";

/** What a simulated command does, unless it is stopped before. */
export interface Program {
  readonly runMs: number;
  readonly exitCode: number;
  /** It does not end on TERM, only on KILL. */
  readonly isDeaf: boolean;
}

/** A program as the environment of its task, from where {@link programOf} reads it. */
export function environmentOf(
  runMs: number,
  exitCodes: readonly number[],
  isDeaf: boolean,
): Readonly<Record<string, string>> {
  return { RUNS_MS: String(runMs), EXITS: exitCodes.join(" "), DEAF: isDeaf ? "yes" : "no" };
}

/**
 * For the members of a group, which share their environment: each attempt draws its own program.
 */
export function varyingEnvironment(
  runMsMax: number,
  failureRate: number,
): Readonly<Record<string, string>> {
  return { RUNS_MS: String(runMsMax), FAILURE_RATE: String(failureRate) };
}

/** With this in its environment, a command takes its full time even after the faults. */
export const unhurried = { UNHURRIED: "yes" };

/** Attempts exit one after the other with the codes that the task names, then on with the last. */
export function programOf({ id, attempt, environment }: RunRequest): Program {
  if ("FAILURE_RATE" in environment) {
    const [length = 0, luck = 0] = hash("sha256", `${id}/${attempt}`, "buffer");
    const runMs = (Number(environment["RUNS_MS"]) * length) / 256;
    return {
      runMs,
      exitCode: Number(luck / 256 < Number(environment["FAILURE_RATE"])),
      isDeaf: false,
    };
  }
  const exitCodes = (environment["EXITS"] ?? "0").split(" ").map(Number);
  return {
    runMs: Number(environment["RUNS_MS"] ?? 0),
    exitCode: exitCodes[attempt - 1] ?? exitCodes.at(-1) ?? 0,
    isDeaf: environment["DEAF"] === "yes",
  };
}

export const statePath = "ckpt/state";

/** The file that a program with `SAVES` writes at its start. In a gang, rank 0 has the state. */
export function savedBy({ attempt, environment }: RunRequest): [path: string, text: string] {
  const { BLANKET_RANK: rank = "0", BLANKET_GANG_TRY: text = String(attempt) } = environment;
  return [rank === "0" ? statePath : `ckpt/shard-${rank}`, text];
}
