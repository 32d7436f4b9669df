import type { NodeId } from "../../core/ids.ts";

/**
 * The cluster secrets for handshakes, in hexadecimal. A Noise responder must choose its prologue
 * before it learns anything about the initiator. It therefore uses only the active secret, and the
 * initiator tries its valid secrets in turn.
 */
export interface HandshakeSecrets {
  /** `secrets` starts with the active one. `members` keep their connections in any case. */
  set(secrets: readonly string[], members: readonly NodeId[]): void;
  count(): number;
  active(): string;
  /** The secret to try next at this address. */
  forAddress(address: string): string;
  /** The node at this address does not use the secret that `forAddress` returned. */
  rejected(address: string): void;
  authenticated(peer: NodeId, secret: string): void;
  /** False if the secret of the peer's last handshake has been revoked. */
  isAdmitted(peer: NodeId): boolean;
}

export function createHandshakeSecrets(first: string): HandshakeSecrets {
  let secrets: readonly string[] = [first];
  const rejections = new Map<string, number>();
  const used = new Map<NodeId, string>();
  const active = (): string => secrets[0] ?? first;
  return {
    set(next, members) {
      secrets = next;
      rejections.clear();
      for (const [peer, secret] of used) {
        if (members.includes(peer)) used.set(peer, active());
        else if (!secrets.includes(secret)) used.delete(peer);
      }
    },
    count: () => secrets.length,
    active,
    forAddress: (address) => secrets[(rejections.get(address) ?? 0) % secrets.length] ?? active(),
    rejected(address) {
      if (secrets.length > 1) rejections.set(address, (rejections.get(address) ?? 0) + 1);
    },
    authenticated: (peer, secret) => void used.set(peer, secret),
    isAdmitted: (peer) => secrets.includes(used.get(peer) ?? ""),
  };
}

/** Whether the responder of a dial uses another secret. libp2p keeps only the error's message. */
export function isWrongSecret(error: unknown): boolean {
  if (error instanceof AggregateError) return error.errors.some(isWrongSecret);
  return error instanceof Error && error.message.includes("handshake stage 1 validation fail");
}
