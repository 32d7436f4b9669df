import { equippedFor } from "../../../src/core/placement/local-directory.ts";
import { needsOf } from "../../../src/core/spec/needs.ts";
import type { TaskSpec } from "../../../src/core/spec/spec.ts";
import type { Cluster } from "../cluster.ts";
import type { Machine } from "../host/machine.ts";
import { hasDirectory } from "../host/sim-directories.ts";

/** Whether the machine has the directory that the task needs, and not only a copy of it. */
function hasDirectoryOf({ name }: Machine, { cwd, environment }: TaskSpec): boolean {
  const caller = environment["HERE"];
  return caller === undefined ? hasDirectory(name, cwd ?? "") : caller === name;
}

/** I59, for a command that starts. `hadMet` is about `machine` and another, at a virtual time. */
export function directoryFault(
  { machines }: Cluster,
  machine: Machine,
  id: string,
  hadMet: (other: Machine, at: number) => boolean,
): string | undefined {
  const spec = machine.disk().get("task", id)?.decided.spec;
  if (spec === undefined || hasDirectoryOf(machine, spec)) return undefined;
  const { HERE: caller, CWD_AT: submittedAt } = spec.environment;
  if (caller !== undefined) return `its directory is on ${caller} (I59)`;
  const known = machine
    .disk()
    .rows("member")
    .map(([, seen]) => seen);
  const able = equippedFor(needsOf(spec), known).map((member) => member.id);
  const holder = machines.find(
    (other) =>
      hasDirectoryOf(other, spec) &&
      able.includes(other.nodeId()) &&
      hadMet(other, Number(submittedAt)),
  );
  return holder && `it lacks the directory, which ${holder.name} has (I59)`;
}
