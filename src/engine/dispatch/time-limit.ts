import type { TimeLimit } from "../../core/placement/host.ts";
import type { Started } from "../../core/record/record.ts";
import { decodeCodes } from "../../core/spec/pack.ts";
import type { TaskSpec } from "../../core/spec/spec.ts";
import { boundedTimeout } from "../../core/spec/timeout-max.ts";
import { longestStopMs } from "../../core/stop/grace.ts";
import type { EnginePorts } from "../base/ports.ts";
import { typeOfTask } from "../execution/wall-time.ts";
import type { Replica } from "../replica/replica.ts";

export interface TimeLimitDeps {
  readonly ports: EnginePorts;
  readonly replica: Replica;
}

/** How long an attempt may keep its place. `started` is given for one that runs. */
export function timeLimitOf(deps: TimeLimitDeps, spec: TaskSpec, started?: Started): TimeLimit {
  const type = typeOfTask(deps.ports, spec);
  const timeoutMs = boundedTimeout(
    spec,
    spec.timeoutMs ?? started?.timeoutMs ?? type?.timeoutMs ?? 0,
  );
  const graceMs = spec.killGraceMs ?? type?.killGraceMs ?? 0;
  if (!timeoutMs) return { timeoutMs: Infinity, graceMs };
  const stopMs = longestStopMs(graceMs);
  const totalMs = commandsOf(deps, spec) * (timeoutMs + stopMs) - stopMs;
  return { timeoutMs: boundedTimeout(spec, totalMs), graceMs };
}

/** A pack's timeout applies to each item, and it retries an item without giving up its place. */
function commandsOf({ replica }: TimeLimitDeps, { member }: TaskSpec): number {
  if (member?.pack === undefined) return 1;
  const array = member.step === undefined ? replica.live(member.group)?.working : undefined;
  const mayRetry = array?.decided.spec.retry.attempts !== 1;
  return mayRetry ? Infinity : decodeCodes(member.pack.items).length;
}
