import { admissionFault, type AdmissionFault } from "../../core/membership/admission.ts";
import type { SeenMember } from "../../core/membership/view.ts";
import type { EnginePorts, EngineOptions } from "../base/ports.ts";
import type { Session } from "../base/session.ts";
import type { Members } from "./members.ts";

interface JoinCheckDeps {
  readonly ports: EnginePorts;
  readonly options: EngineOptions;
  readonly session: Session;
  readonly members: Members;
}

const lookEveryMs = 500;
/** By then a node that has learnt what the others know has met them all. */
const settledAfterMs = 10_000;

/**
 * Watches a node that has not settled under its name yet, since it is new or was renamed, and tells
 * why it can't stay. Members of long standing are left alone, whatever their names.
 */
export async function checkJoin(
  { session, members, options, ports: { clock, store, log } }: JoinCheckDeps,
  refuse: (fault: AdmissionFault) => void,
): Promise<void> {
  const { name, nodeId } = options;
  const isNew = session.isSyncing;
  let learntAt: number | undefined;

  /** Who comes when a new node has learnt what the others know is newer still. */
  function isOlder({ statusSince }: SeenMember): boolean {
    return !isNew || learntAt === undefined || statusSince <= learntAt;
  }

  function look(): void {
    if (session.phase === "stopping") return;
    const older = members.all().filter((seen) => seen.member.id === nodeId || isOlder(seen));
    const fault = admissionFault(nodeId, older);
    if (fault !== undefined) return refuse(fault);
    if (!session.isSyncing) learntAt ??= clock.monotonic();
    const isSettled = learntAt !== undefined && clock.monotonic() - learntAt > settledAfterMs;
    if (isSettled) settle();
    else clock.after(lookEveryMs, look);
  }

  function settle(): void {
    store
      .write([{ kind: "put", table: "meta", key: "name", value: name }])
      .catch((error: unknown) => log.warn("could not be stored", { error }));
  }

  if ((await store.get("meta", "name")) === name) return;
  // Nobody was there before the founder of a cluster.
  if (members.isAlone() && options.seeds.length === 0) settle();
  else clock.after(lookEveryMs, look);
}
