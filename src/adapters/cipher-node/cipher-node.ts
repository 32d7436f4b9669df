import {
  createCipheriv,
  createDecipheriv,
  createHmac,
  hash,
  hkdfSync,
  scrypt,
  timingSafeEqual,
} from "node:crypto";

import type { Cipher } from "../../ports/cipher.ts";
import type { Random } from "../../ports/random.ts";

const algorithm = "aes-256-gcm";
const keyBytes = 32;
const keyIdBytes = 8;
const nonceBytes = 12;
const tagBytes = 16;

interface Key {
  readonly id: string;
  readonly bytes: Buffer;
}

/**
 * AES-256-GCM with random nonces. `secrets` returns the cluster secrets that this node knows: the
 * first encrypts, and all of them decrypt.
 */
export function createNodeCipher(
  { random }: { readonly random: Random },
  secrets: () => readonly string[],
): Cipher {
  const derived = new Map<string, Key>();

  function keyOf(secret: string): Key {
    const key = derived.get(secret) ?? deriveKey(secret);
    derived.set(secret, key);
    return key;
  }

  const currentKey = (): Key => keyOf(secrets()[0] ?? "");

  return {
    hmac: (key, data) => createHmac("sha256", key).update(data).digest(),
    // Hashes have equal lengths, which `timingSafeEqual` requires.
    isEqual: (a, b) => timingSafeEqual(hash("sha256", a, "buffer"), hash("sha256", b, "buffer")),
    keyId: () => currentKey().id,
    encrypt(label, text) {
      const key = currentKey();
      const nonce = random.bytes(nonceBytes);
      const cipher = createCipheriv(algorithm, key.bytes, nonce).setAAD(Buffer.from(label));
      const parts = [nonce, cipher.update(text, "utf8"), cipher.final(), cipher.getAuthTag()];
      return { keyId: key.id, data: Buffer.concat(parts).toString("base64") };
    },
    decrypt(label, { keyId, data }) {
      const key = secrets()
        .map(keyOf)
        .find(({ id }) => id === keyId);
      return key && decrypt(key, label, Buffer.from(data, "base64"));
    },
    withKey: (key) => createNodeCipher({ random }, () => [key]),
    async withPassphrase(passphrase, salt) {
      const secret = await stretch(passphrase, salt);
      return createNodeCipher({ random }, () => [secret]);
    },
  };
}

/** OWASP's setting for 16 MiB of memory. It is part of the format of backups. */
const scryptCost = { N: 2 ** 14, r: 8, p: 5 };

/** Normalizes the passphrase, because systems encode accented letters differently. */
function stretch(passphrase: string, salt: string): Promise<string> {
  return new Promise((resolve, reject) => {
    scrypt(passphrase.normalize(), salt, keyBytes, scryptCost, (error, key) =>
      error ? reject(error) : resolve(key.toString("hex")),
    );
  });
}

/** The `info` strings are part of the stored format: changing one makes every secret unreadable. */
function deriveKey(secret: string): Key {
  const derive = (info: string, length: number): Buffer =>
    Buffer.from(hkdfSync("sha256", secret, "", info, length));
  return {
    id: derive("blanket secrets key id", keyIdBytes).toString("hex"),
    bytes: derive("blanket secrets key", keyBytes),
  };
}

function decrypt(key: Key, label: string, bytes: Buffer): string | undefined {
  try {
    const nonce = bytes.subarray(0, nonceBytes);
    const decipher = createDecipheriv(algorithm, key.bytes, nonce, { authTagLength: tagBytes });
    decipher.setAAD(Buffer.from(label)).setAuthTag(bytes.subarray(-tagBytes));
    const text = decipher.update(bytes.subarray(nonceBytes, -tagBytes));
    return Buffer.concat([text, decipher.final()]).toString("utf8");
  } catch {
    return undefined;
  }
}
