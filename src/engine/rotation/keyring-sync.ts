import {
  mergeKeyrings,
  newestGeneration,
  validSecrets,
  type Keyring,
} from "../../core/access/keyring.ts";
import { canonicalText } from "../../core/canonical.ts";
import { sameData } from "../../core/compare.ts";
import type { Hash, NodeId } from "../../core/ids.ts";
import { limits } from "../../core/limits.ts";
import type { Member } from "../../core/membership/member.ts";
import type { RpcResponse } from "../../core/peer/rpc.ts";
import { createKeyedQueue } from "../base/keyed-queue.ts";
import type { Loop } from "../base/lifecycle.ts";
import type { EnginePorts } from "../base/ports.ts";
import { errorMessage } from "../base/session.ts";
import type { Members } from "../membership/members.ts";
import type { Announce } from "../membership/membership-loop.ts";

interface KeyringSyncDeps {
  readonly ports: Pick<EnginePorts, "clock" | "hash" | "keyring" | "log" | "network">;
  readonly members: Members;
  readonly announce: Announce;
}

/** Keeps this node's keyring, its handshakes and the other members' keyrings in step. */
export interface KeyringSync {
  /** Stores the changed keyring, and then applies it to the network. @throws STORE_UNREADABLE */
  update(change: (keyring: Keyring) => Keyring): Promise<void>;
  /** Merges keyrings with a member. Resolves to the reason if that member did not confirm it. */
  exchange(peer: NodeId): Promise<string | undefined>;
  /** The other side of `exchange`. */
  handle(from: NodeId, keyring: Keyring): Promise<RpcResponse>;
}

/** Lets a running rotation deliver its own step first. */
const catchUpAfterMs = 500;

export function createKeyringSync({ ports, members, announce }: KeyringSyncDeps): KeyringSync {
  const { keyring, log, network } = ports;
  const writes = createKeyedQueue<"keyring">();

  function update(change: (keyring: Keyring) => Keyring): Promise<void> {
    return writes.run("keyring", async () => {
      const before = keyring.read();
      const after = change(before);
      if (sameData(before, after)) return;
      await keyring.write(after);
      network.useSecrets(validSecrets(after), members.others());
      if (after.active.secret !== before.active.secret) {
        log.info("switched to a new cluster secret", { generation: after.active.generation });
      }
      announce();
    });
  }

  async function exchange(peer: NodeId): Promise<string | undefined> {
    if (!members.others().includes(peer)) return "it is unreachable";
    const request = { kind: "keyring", keyring: keyring.read() } as const;
    const response = await members.rpc.call(peer, request, limits.keyringAnswerMsMax);
    if (response?.kind === "refused") return response.message.replace(/\.$/, "");
    if (response?.kind !== "keyring") return "it is not responding";
    await update((own) => mergeKeyrings(own, response.keyring));
    return undefined;
  }

  return {
    update,
    exchange,
    async handle(from, theirs) {
      if (!members.others().includes(from)) return { kind: "busy" };
      await update((own) => mergeKeyrings(own, theirs));
      return { kind: "keyring", keyring: keyring.read() };
    },
  };
}

/** Updates the members that joined or restarted during or after a rotation. */
export function createKeyringCatchUp(
  { ports, members }: KeyringSyncDeps,
  { exchange }: KeyringSync,
): Loop {
  const { clock, hash, keyring, log, network } = ports;
  let unsubscribe: (() => void) | undefined;
  let cancelCatchUp: (() => void) | undefined;

  /** A node that has seen no rotation has nothing to send. */
  function differing(): readonly NodeId[] {
    const own = keyringFacts(hash, keyring.read()).keyring?.digest;
    if (own === undefined) return [];
    return members.others().filter((id) => members.find(id)?.member.keyring?.digest !== own);
  }

  function scheduleCatchUp(): void {
    if (unsubscribe === undefined || cancelCatchUp !== undefined) return;
    if (differing().length > 0) cancelCatchUp = clock.after(catchUpAfterMs, () => void catchUp());
  }

  async function catchUp(): Promise<void> {
    try {
      await Promise.all(differing().map(exchange));
    } catch (error) {
      log.warn("could not store the cluster secrets", { reason: errorMessage(error) });
    }
    cancelCatchUp = undefined;
    scheduleCatchUp();
  }

  return {
    start() {
      // A restart in the middle of a rotation leaves several valid secrets.
      network.useSecrets(validSecrets(keyring.read()), []);
      unsubscribe = members.onChange(scheduleCatchUp);
    },
    stop() {
      unsubscribe?.();
      unsubscribe = undefined;
      cancelCatchUp?.();
    },
  };
}

/** The gossiped summary of a keyring. Empty until the first rotation. */
export function keyringFacts(hash: Hash, keyring: Keyring): Pick<Member, "keyring"> {
  const generation = newestGeneration(keyring);
  if (generation === 0) return {};
  const { cluster, active, oldestValid, secrets } = keyring;
  const parts = [active, oldestValid, ...secrets].map((each) => [each.generation, each.secret]);
  const digest = hash(canonicalText([cluster, parts])).slice(0, 16);
  return { keyring: { generation, digest } };
}
