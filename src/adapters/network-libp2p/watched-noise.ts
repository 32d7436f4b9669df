import { createHash } from "node:crypto";

import type {
  ConnectionEncrypter,
  MessageStream,
  SecureConnectionOptions,
  SecuredConnection,
} from "@libp2p/interface";
import { noise } from "@libp2p/noise";

import type { NodeId } from "../../core/ids.ts";
import { isWrongSecret, type HandshakeSecrets } from "./handshake-secrets.ts";
import { keptKeyCrypto } from "./kept-key-crypto.ts";
import { relayIn } from "./relay/circuit-address.ts";

/**
 * Noise with a prologue derived from the cluster secret, so a handshake fails without the secret.
 * Reports the address of each failed handshake, unless this node aborted it.
 * @see https://noiseprotocol.org/noise.html, section 6
 */
export function watchedNoise(
  secrets: HandshakeSecrets,
  onRefused: (address: string) => void,
): (components: Parameters<ReturnType<typeof noise>>[0]) => ConnectionEncrypter {
  return (components) => {
    const crypto = keptKeyCrypto();
    let last: { readonly secret: string; readonly encrypter: ConnectionEncrypter } | undefined;

    /** Cached, because each encrypter generates a key pair. */
    function encrypterFor(secret: string): ConnectionEncrypter {
      if (last?.secret !== secret) {
        const hash = createHash("sha256").update("blanket/1\0").update(secret, "hex");
        last = { secret, encrypter: noise({ prologueBytes: hash.digest(), crypto })(components) };
      }
      return last.encrypter;
    }

    async function secure(
      direction: "secureInbound" | "secureOutbound",
      connection: MessageStream,
      options?: SecureConnectionOptions,
    ): Promise<SecuredConnection> {
      const address = "remoteAddr" in connection ? String(connection.remoteAddr) : "unknown";
      const secret = direction === "secureInbound" ? secrets.active() : secrets.forAddress(address);
      const isTcp = relayIn(address) === undefined;
      try {
        const secured = await encrypterFor(secret)[direction](connection, options);
        secrets.authenticated(secured.remotePeer.toString() as NodeId, secret);
        return secured;
      } catch (error) {
        if (isWrongSecret(error)) secrets.rejected(address);
        // A relay admits only members, and they abort the circuits that lose a race.
        if (isTcp && options?.signal?.aborted !== true) onRefused(address);
        throw error;
      }
    }

    return {
      protocol: encrypterFor(secrets.active()).protocol,
      secureInbound: (connection, options) => secure("secureInbound", connection, options),
      // The muxer is negotiated afterwards, so that this end can still abort a redundant dial.
      secureOutbound: (connection, options) =>
        secure("secureOutbound", connection, { ...options, skipStreamMuxerNegotiation: true }),
    };
  };
}
