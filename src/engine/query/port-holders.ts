import type { WorkerGroup } from "../../core/placement/why.ts";
import { fixedPorts, portResources } from "../../core/resources/ports.ts";
import { namesWith } from "../../core/resources/room.ts";
import { needsOf } from "../../core/spec/needs.ts";
import type { TaskSpec } from "../../core/spec/spec.ts";
import type { Members } from "../membership/members.ts";
import type { Replica } from "../replica/replica.ts";

interface PortHoldersDeps {
  readonly replica: Pick<Replica, "rows">;
  readonly members: Members;
}

const namedHoldersMax = 3;

/** Adds the tasks that have the fixed ports which the idle workers lack. */
export function withPortHolders(
  { replica, members }: PortHoldersDeps,
  spec: TaskSpec,
  groups: readonly WorkerGroup[],
  why: string,
): string {
  const rooms = groups.flatMap(({ free, room }) => (free > 0 && room) || []);
  const lacking = fixedPorts(spec.ports).filter((port) =>
    rooms.some((room) => namesWith("later", { resources: portResources([port]) }, room).length > 0),
  );
  if (lacking.length === 0) return why;
  const nodes = members.eligible(needsOf(spec));
  const holders = [...replica.rows.bucket("claimed")].flatMap(({ id, record }) => {
    if (record === undefined) return [];
    const { value, spec: other } = record.decided;
    if (value.phase !== "CLAIMED" || !nodes.includes(value.owner)) return [];
    const port = fixedPorts(other.ports).find((each) => lacking.includes(each));
    // A restricted token reads this too, and must not learn the ids of other types' tasks.
    const task = other.type === spec.type ? `task ${id.slice(0, 8)}` : "a task of another type";
    return port === undefined ? [] : `${task} has ${port} on ${members.nameOf(value.owner)}`;
  });
  if (holders.length === 0) return why;
  const more = holders.length > namedHoldersMax ? ", …" : "";
  return `${why} (${holders.slice(0, namedHoldersMax).join(", ")}${more})`;
}
