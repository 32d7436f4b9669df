import { validSecrets } from "../../core/access/keyring.ts";
import { isAlive } from "../../core/membership/precedence.ts";
import type { SeenMember } from "../../core/membership/view.ts";
import type { EnginePorts } from "../base/ports.ts";
import type { Members } from "../membership/members.ts";

interface SecretStatusDeps {
  readonly ports: Pick<EnginePorts, "keyring" | "network">;
  readonly members: Members;
}

/** Whether a member is away and, as far as this node knows, has only revoked secrets. */
export function missedRotation(ports: SecretStatusDeps["ports"], seen: SeenMember): boolean {
  const { generation } = ports.keyring.read().oldestValid;
  return !isAlive(seen) && (seen.member.keyring?.generation ?? 0) < generation;
}

/** Whether a member seems dead only because this node has missed a rotation. */
export function rejectsSecret(ports: SecretStatusDeps["ports"], seen: SeenMember): boolean {
  if (isAlive(seen) || seen.status === "retired" || missedRotation(ports, seen)) return false;
  const { rejectedBy = [] } = ports.network.status();
  return seen.member.addresses.some((address) => rejectedBy.includes(address));
}

/**
 * Set if members or seeds reject this node's secret. A failed handshake does not show which side is
 * outdated, so members that are known to have missed a rotation do not count.
 */
export function rejectionProblem({ ports, members }: SecretStatusDeps): string | undefined {
  const { rejectedBy = [] } = ports.network.status();
  const nodes = rejectedBy.flatMap((address) => {
    const known = members.all().filter(({ member }) => member.addresses.includes(address));
    if (known.length === 0) return members.others().length === 0 ? [`the node at ${address}`] : [];
    const isUnexplained = known.every((seen) => rejectsSecret(ports, seen));
    return isUnexplained ? known.map(({ member }) => member.name) : [];
  });
  if (nodes.length === 0) return undefined;
  return `${[...new Set(nodes)].toSorted().join(", ")} rejected its cluster secret; the secret may be wrong, or older than the last \`blanket token rotate\`, so restart it with --join and a new join token`;
}

export function unfinishedRotationProblem({ ports }: SecretStatusDeps): string | undefined {
  if (validSecrets(ports.keyring.read()).length === 1) return undefined;
  return "a rotation of the cluster secret is not finished, so older join tokens may still work; run `blanket token rotate` again";
}
