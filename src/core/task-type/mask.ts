import type { Environment } from "./environment.ts";

/** The replacement for a value that looks secret. */
export const masked = "***";

/** Words that mark a name as secret in any position. */
const secretWord =
  /^(?:keys?|tokens?|secrets?|creds?|jwt|bearer|cookies?|authorization|pwd)$|passw|passphrase|credential/;
/** Compound words such as `GITHUBTOKEN` and `APIKEY`, but not `MONKEY` or `KEYBOARD`. */
const secretEnding =
  /(?:token|secret|(?:api|access|secret|private|priv|ssh|signing|encryption|auth|deploy|license)key)s?$/;
/** Words that are secret only at the end of a longer name: `DB_PASS`, `HTTP_AUTH`. */
const secretLast = /^(?:pass|auth)$/;

/** A fast prefilter: every secret name contains one of these, and few other names do. */
const secretHint = /key|token|secret|cred|jwt|bearer|cookie|auth|pwd|pass/;

/**
 * The password in a URL such as `postgres://user:password@host/`. The pattern omits the scheme,
 * because matching it would take quadratic time on a long value.
 */
const addressPassword = /(:\/\/[^\s/:@]*:)[^\s/@]+@/g;

/**
 * Masks an environment for display: values with secret-looking names, and passwords in URLs, become
 * `***`. This is a heuristic against accidental exposure, not a security boundary.
 */
export function maskSecrets(environment: Environment): Environment {
  return Object.fromEntries(
    Object.entries(environment).map(([name, value]) => [
      name,
      isSecretName(name) ? masked : value.replace(addressPassword, `$1${masked}@`),
    ]),
  );
}

/**
 * Whether a name contains a word such as token, secret, password, key or credential. Words are
 * split at `_` and at camel-case boundaries. `KEYBOARD`, `MONKEY`, `PWD` and `COMPASS` do not
 * match.
 */
export function isSecretName(name: string): boolean {
  if (!secretHint.test(name.toLowerCase())) return false;
  const words = wordsOf(name);
  if (words.length === 1 && words[0] === "pwd") return false;
  if (words.some((word) => secretWord.test(word) || secretEnding.test(word))) return true;
  return words.length > 1 && secretLast.test(words.at(-1) ?? "");
}

function wordsOf(name: string): string[] {
  return name
    .replace(/([a-z0-9])([A-Z])/g, "$1_$2")
    .replace(/([A-Z])([A-Z][a-z])/g, "$1_$2")
    .toLowerCase()
    .split(/[^a-z]+/)
    .filter((word) => word !== "");
}
