import {
  newestGeneration,
  withActive,
  withOlderRevoked,
  withStored,
} from "../../core/access/keyring.ts";
import { BlanketError } from "../../core/errors.ts";
import { hexOf, type NodeId } from "../../core/ids.ts";
import { limits } from "../../core/limits.ts";
import type { Rotation } from "../../core/membership/node-view.ts";
import type { SeenMember } from "../../core/membership/view.ts";
import { sleep } from "../../core/sleep.ts";
import type { EngineOptions, EnginePorts } from "../base/ports.ts";
import { assertReady, type Session } from "../base/session.ts";
import { joinTokenOf } from "../membership/join-token.ts";
import type { Members } from "../membership/members.ts";
import type { KeyringSync } from "./keyring-sync.ts";

interface RotateDeps {
  readonly ports: Pick<EnginePorts, "clock" | "keyring" | "network" | "random">;
  readonly options: EngineOptions;
  readonly session: Session;
  readonly members: Members;
  readonly keyringSync: KeyringSync;
  readonly isolationRecord: { isDue(): boolean };
}

const retryMs = 200;

/**
 * Gives every live member a new secret. A step begins only when all of them have stored the
 * previous one, so any two can connect whichever node crashes, and whenever.
 * @throws NODE_AWAY, NODE_SYNCING
 * @see docs/protocol.md#rotating-the-secret
 */
export async function rotateSecret(deps: RotateDeps): Promise<Rotation> {
  const { ports, options, members, keyringSync } = deps;
  await waitWhile(deps, () => mayAnyReturn(deps));
  // Every secret from before the record of isolation counts as exposed, even a new one.
  await waitWhile(deps, () => deps.isolationRecord.isDue());
  assertMayRotate(deps);
  // Learn of other rotations first, so that the new secret supersedes theirs.
  await exchangeWithAll(deps);
  const generation = newestGeneration(ports.keyring.read()) + 1;
  const next = { generation, secret: hexOf(ports.random.bytes(32)) };

  await keyringSync.update((keyring) => withStored(keyring, next));
  const stored = await exchangeWithAll(deps);
  assertMayRotate(deps);
  await keyringSync.update((keyring) => withActive(keyring, next));
  const switched = await exchangeWithAll(deps);
  await keyringSync.update((keyring) => withOlderRevoked(keyring, next));
  const finished = await exchangeWithAll(deps);

  const rest = otherMembers(deps).filter(({ member }) => !finished.has(member.id));
  const hasSecret = ({ member: { id } }: SeenMember): boolean => stored.has(id) || switched.has(id);
  return {
    token: joinTokenOf(deps),
    nodes: [options.name, ...[...finished].map(members.nameOf)].toSorted(),
    interrupted: namesOf(rest.filter(hasSecret)),
    away: namesOf(rest.filter((seen) => !hasSecret(seen))),
  };
}

/** Waits for the grace period at most. */
async function waitWhile({ ports: { clock } }: RotateDeps, holds: () => boolean): Promise<void> {
  const deadline = clock.monotonic() + limits.rotationGraceMs;
  while (holds() && clock.monotonic() < deadline) await sleep(clock, retryMs);
}

/** A member that is restarting, or that this node has not dialled yet, must not be locked out. */
function mayAnyReturn(deps: RotateDeps): boolean {
  return otherMembers(deps).some(
    ({ member }) => (deps.members.awayMs(member.id) ?? Infinity) < limits.rotationGraceMs,
  );
}

function assertMayRotate(deps: RotateDeps): void {
  const { options, session, members } = deps;
  assertReady(deps);
  if (session.isSyncing) {
    throw new BlanketError(
      "NODE_SYNCING",
      `${options.name} has not finished joining the cluster; rotate the secret on another node.`,
    );
  }
  // Otherwise the small side of a partition would lock out the large one.
  const dead = otherMembers(deps).filter(({ status }) => status === "dead");
  const nodes = namesOf(dead.filter(({ member }) => !members.sleeps(member.id)));
  const reached = [options.nodeId, ...members.others()].filter((id) => !members.sleeps(id));
  if (nodes.length <= reached.length) return;
  throw new BlanketError(
    "NODE_AWAY",
    `most members are unreachable from ${options.name} (${nodes.join(", ")}); start them, remove them with \`blanket rm node\`, or rotate the secret on a node that reaches them.`,
    { nodes },
  );
}

/**
 * Repeats until every live member has merged this node's keyring, and returns those that have.
 * @throws NODE_AWAY if a member stays alive without confirming
 */
async function exchangeWithAll(deps: RotateDeps): Promise<ReadonlySet<NodeId>> {
  const { ports, members, keyringSync } = deps;
  const deadline = ports.clock.monotonic() + limits.rotationStepMsMax;
  const confirmed = new Set<NodeId>();
  const reasons = new Map<NodeId, string>();
  const missing = (): readonly NodeId[] => members.others().filter((id) => !confirmed.has(id));
  for (;;) {
    assertReady(deps);
    await Promise.all(
      missing().map(async (id) => {
        const reason = await keyringSync.exchange(id);
        if (reason === undefined) confirmed.add(id);
        else reasons.set(id, reason);
      }),
    );
    // A node that is stopping no longer follows who is alive.
    assertReady(deps);
    const [late] = missing();
    if (late === undefined) return confirmed;
    if (ports.clock.monotonic() >= deadline) {
      throw unconfirmed(members.nameOf(late), reasons.get(late) ?? "it has just joined");
    }
    await sleep(ports.clock, retryMs);
  }
}

function unconfirmed(node: string, reason: string): BlanketError {
  return new BlanketError(
    "NODE_AWAY",
    `the rotation is not finished, because ${node} did not confirm it (${reason}); fix or stop that node, then run \`blanket token rotate\` again.`,
    { node },
  );
}

function otherMembers({ members, options }: RotateDeps): readonly SeenMember[] {
  return members
    .all()
    .filter(({ member, status }) => member.id !== options.nodeId && status !== "retired");
}

function namesOf(seen: readonly SeenMember[]): readonly string[] {
  return seen.map(({ member }) => member.name).toSorted();
}
