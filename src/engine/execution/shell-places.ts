import { tableOf } from "../../core/driver/choice.ts";
import type { TaskId } from "../../core/ids.ts";
import { attemptKey } from "../../core/journal.ts";
import { type Reservation, reservesAny } from "../../core/resources/ledger.ts";
import type { ShellPlaces } from "../../core/stream/shell-variables.ts";
import { sealedEnvironmentOf } from "../../core/task/file-reference.ts";
import type { TaskRecord } from "../../core/task/record.ts";
import type { TaskSpec } from "../../core/task/spec.ts";
import type { EnginePorts } from "../base/ports.ts";

type Ports = Pick<EnginePorts, "shellDirectories">;

/** For an attempt of a local driver. Undefined for a plain batch task, which then costs nothing. */
export function placesOfAttempt(
  ports: Ports,
  { id, decided: { spec } }: TaskRecord,
  attempt: number,
  reserved: Reservation | undefined,
): ShellPlaces | undefined {
  const hasServers = spec.interactive === true || reservesAny(reserved);
  if ((!hasServers && !spec.tty) || isInContainer(spec)) return undefined;
  return {
    sockets: hasServers ? socketsOf(ports, id, attempt) : undefined,
    history: hasCallersHistory(spec) ? undefined : historyOf(ports, spec),
  };
}

/** With `--here`, the caller's own variables and home directory say where the history is. */
export function hasCallersHistory(spec: TaskSpec): boolean {
  return spec.here === true || sealedEnvironmentOf(spec) !== undefined;
}

/** A container has a /tmp and a home directory of its own. */
export function isInContainer({ driver }: TaskSpec): boolean {
  return tableOf(driver) === "container";
}

export function socketsOf(ports: Ports, id: TaskId, attempt: number): string | undefined {
  return ports.shellDirectories?.socketsOf(attemptKey(id, attempt));
}

export function historyOf(ports: Ports, spec: TaskSpec): string | undefined {
  return ports.shellDirectories?.historyOf(spec.owner ?? spec.submittedBy);
}
