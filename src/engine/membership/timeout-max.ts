import type { TimeoutMaxStatus } from "../../core/spec/timeout-max.ts";
import type { EngineOptions } from "../base/ports.ts";
import { outdatedMembers } from "./feature-gate.ts";
import type { Members } from "./members.ts";

export interface TimeoutMaxDeps {
  readonly options: EngineOptions;
  readonly members: Members;
}

function expectedNodes({ options, members }: TimeoutMaxDeps) {
  return [options, ...members.expected().map(({ member }) => member)];
}

/** The lowest `timeout_max` of all nodes that are up or restarting. It binds the others too. */
export function timeoutMaxOf(deps: TimeoutMaxDeps): number | undefined {
  const values = expectedNodes(deps).flatMap(({ timeoutMsMax }) => timeoutMsMax ?? []);
  return values.length === 0 ? undefined : Math.min(...values);
}

export function timeoutMaxStatus(deps: TimeoutMaxDeps): TimeoutMaxStatus | undefined {
  const limitMs = timeoutMaxOf(deps);
  if (limitMs === undefined) return undefined;
  const differing = expectedNodes(deps)
    .filter((node) => !("temporary" in node && node.temporary))
    .filter(({ timeoutMsMax }) => timeoutMsMax !== limitMs)
    .map(({ name }) => name);
  return {
    seconds: limitMs / 1_000,
    differing: differing.toSorted(),
    older: outdatedMembers(deps),
  };
}
