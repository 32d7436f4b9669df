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

const checkEveryMs = 500;
/** This long after its first sync, a node has met all other members. */
const settledAfterMs = 10_000;

/**
 * Watches a new or renamed node until its name is settled, and calls `refuse` if the node cannot
 * stay in the cluster. An established member is never refused, whatever its name.
 */
export async function checkJoin(
  { session, members, options, ports: { clock, store, log } }: JoinCheckDeps,
  refuse: (fault: AdmissionFault) => void,
): Promise<void> {
  const { name, nodeId } = options;
  const isNew = session.isSyncing;
  let syncedAt: number | undefined;

  /** A member that appears after this new node has synced is newer than this node. */
  function isOlder({ statusSince }: SeenMember): boolean {
    return !isNew || syncedAt === undefined || statusSince <= syncedAt;
  }

  function check(): void {
    if (session.phase === "stopping") return;
    const older = members.all().filter((seen) => seen.member.id === nodeId || isOlder(seen));
    const fault = admissionFault(nodeId, older);
    if (fault !== undefined) return refuse(fault);
    if (!session.isSyncing) syncedAt ??= clock.monotonic();
    const isSettled = syncedAt !== undefined && clock.monotonic() - syncedAt > settledAfterMs;
    if (isSettled) settle();
    else clock.after(checkEveryMs, check);
  }

  function settle(): void {
    store
      .write([{ kind: "put", table: "meta", key: "name", value: name }])
      .catch((error: unknown) => log.warn("could not store the node name", { error }));
  }

  if ((await store.get("meta", "name")) === name) return;
  // The founder of a cluster has no older members to conflict with.
  if (members.isAlone() && options.seeds.length === 0) settle();
  else clock.after(checkEveryMs, check);
}
