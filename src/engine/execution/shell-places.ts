import { runsAs } from "../../core/access/person.ts";
import { isInContainer } from "../../core/driver/choice.ts";
import type { TaskId } from "../../core/ids.ts";
import type { TaskRecord } from "../../core/record/record.ts";
import { type Reservation, reservesAny } from "../../core/resources/ledger.ts";
import type { TaskSpec } from "../../core/spec/spec.ts";
import { attemptKey } from "../../core/store/journal.ts";
import type { ShellPlaces } from "../../core/stream/shell-variables.ts";
import { hasCallersEnvironment } from "../../core/task/sealed-environment.ts";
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
  // These directories are not mounted in a container.
  if ((!hasServers && !spec.tty) || isInContainer(spec)) return undefined;
  return {
    sockets: hasServers ? socketsOf(ports, id, attempt) : undefined,
    // The caller's own variables and home directory say where their history is.
    history: hasCallersEnvironment(spec) ? undefined : historyOf(ports, spec),
  };
}

export function socketsOf(ports: Ports, id: TaskId, attempt: number): string | undefined {
  return ports.shellDirectories?.socketsOf(attemptKey(id, attempt));
}

export function historyOf(ports: Ports, spec: TaskSpec): string | undefined {
  return ports.shellDirectories?.historyOf(spec.owner ?? spec.submittedBy, runsAs(spec));
}
