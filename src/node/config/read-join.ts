import { readPath } from "../../config/read-setting.ts";
import { readText } from "../../config/read-text.ts";
import { clusterOf, parseSecret } from "../../contract/config/cluster.ts";
import type { JoinOptions } from "../../contract/config/config.ts";
import {
  looksLikeJoinToken,
  parseJoinToken,
  type JoinToken,
} from "../../contract/config/join-token.ts";
import { BlanketError } from "../../core/errors.ts";
import { limits } from "../../core/limits.ts";
import { sha256 } from "../sha256.ts";
import { parsePeerAddress } from "./read-peer-address.ts";

/**
 * Parses `--join` values: join tokens, addresses, and `@FILE` (relative to `directory`) containing
 * either. Errors never quote the value, because tokens are secret.
 * @throws CONFIG_INVALID
 */
export function readJoin(given: readonly string[], named: string, directory: string): JoinOptions {
  const words = given.flatMap((word) =>
    word.startsWith("@")
      ? wordsOf(readNamed(readPath(word.slice(1), named, directory), named))
      : [word],
  );
  if (words.length === 0)
    throw invalid(named, "is empty; use the join token that `blanket token` prints");
  const tokens = words.map((word) => readWord(word, named));
  const clusters = tokens.flatMap(({ secret, rotated }) =>
    secret === undefined ? [] : [rotated?.cluster ?? clusterOf(sha256, secret).id],
  );
  if (new Set(clusters).size > 1) {
    throw invalid(named, "has join tokens for different clusters; a node can join only one");
  }
  const addresses = [...new Set(tokens.flatMap((token) => token.addresses))];
  const [newest] = tokens
    .filter(({ secret }) => secret !== undefined)
    .toSorted((a, b) => (b.rotated?.generation ?? 0) - (a.rotated?.generation ?? 0));
  return { secret: undefined, ...newest, addresses: addresses.slice(0, limits.seedsMax) };
}

export function wordsOf(text: string): readonly string[] {
  return text.split(/\s+/).filter((word) => word !== "");
}

/** @throws CONFIG_INVALID */
export function readSecretFile(path: string, named: string): Uint8Array {
  return readSecret(readNamed(path, named), named);
}

/** @throws CONFIG_INVALID */
export function readSecret(text: string, named: string): Uint8Array {
  const secret = parseSecret(text);
  if (secret !== undefined) return secret;
  throw invalid(
    named,
    "does not contain a valid cluster secret; use 64 hexadecimal digits, such as the output of `openssl rand -hex 32`",
  );
}

function readWord(word: string, named: string): JoinOptions | JoinToken {
  if (looksLikeJoinToken(word)) {
    const token = parseJoinToken(sha256, word);
    if (token !== undefined) return token;
    throw invalid(
      named,
      "has a damaged join token; copy the whole line that `blanket token` prints",
    );
  }
  const address = parsePeerAddress(word);
  if (address !== undefined) return { secret: undefined, addresses: [address] };
  throw invalid(
    named,
    "is neither a join token nor an address; use the output of `blanket token`, or HOST:PORT such as rabbit:8774",
  );
}

function invalid(named: string, rest: string): BlanketError {
  return new BlanketError("CONFIG_INVALID", `${named} ${rest}.`, { setting: named });
}

function readNamed(path: string, named: string): string {
  const sentence = (why: string): string => `${named} refers to the file ${path}, which ${why}.`;
  return readText(path, sentence, { setting: named });
}
