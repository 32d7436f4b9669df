import type {
  ConnectionEncrypter,
  MessageStream,
  SecureConnectionOptions,
} from "@libp2p/interface";
import { noise } from "@libp2p/noise";

import { keptKeyCrypto } from "./kept-key-crypto.ts";
import { writeWhole } from "./whole-writes.ts";

/**
 * Noise with a prologue that both ends must know, telling the address of each end with which no
 * handshake completes, unless this node gave it up itself.
 * @see https://noiseprotocol.org/noise.html, section 6
 */
export function watchedNoise(
  prologueBytes: Uint8Array,
  onRefused: (address: string) => void,
): (components: Parameters<ReturnType<typeof noise>>[0]) => ConnectionEncrypter {
  async function watched<T>(
    handshake: Promise<T>,
    connection: MessageStream,
    options?: SecureConnectionOptions,
  ): Promise<T> {
    try {
      return await handshake;
    } catch (error) {
      const address = "remoteAddr" in connection ? String(connection.remoteAddr) : "unknown";
      if (options?.signal?.aborted !== true) onRefused(address);
      throw error;
    }
  }

  return (components) => {
    const encrypter = noise({ prologueBytes, crypto: keptKeyCrypto() })(components);
    return {
      protocol: encrypter.protocol,
      secureInbound: (connection, options) =>
        watched(encrypter.secureInbound(writeWhole(connection), options), connection, options),
      secureOutbound(connection, options) {
        // The muxer is agreed on afterwards: until then this end may still let go of the other.
        const later = { ...options, skipStreamMuxerNegotiation: true };
        return watched(
          encrypter.secureOutbound(writeWhole(connection), later),
          connection,
          options,
        );
      },
    };
  };
}
