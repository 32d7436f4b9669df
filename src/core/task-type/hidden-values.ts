// Which of the values that listings hide are also masked in a task's output.

import type { Environment } from "./environment.ts";
import { addressPasswords, derivedCharactersMin, isSecretName, masked } from "./mask.ts";

/** A shorter value, such as `4096` or `validation_loss`, occurs in ordinary output. */
const charactersMin = 16;
/** People choose passwords, so those are shorter than keys. */
const passwordCharactersMin = 8;
const passwordName = /(?:passw(?:or)?d|passphrase|_pass|_pwd)$/i;

/** Every attempt has it, and masking is slower than copying. It is masked when a log is read. */
const ofEveryAttempt = "BLANKET_TASK_TOKEN";

/**
 * The values with secret-looking names and the passwords of URLs, if they cannot occur by chance.
 * Each line and each word of a value is judged by itself, so no result has a line break.
 */
export function hiddenValues(...environments: readonly Environment[]): readonly string[] {
  // This runs for every attempt, and `flatMap` is slow.
  const found: string[] = [];
  for (const environment of environments) {
    for (const [name, value] of Object.entries(environment)) {
      if (value.length < passwordCharactersMin || name === ofEveryAttempt) continue;
      for (const candidate of candidates(name, value)) found.push(candidate);
    }
  }
  return [...new Set(found)];
}

function candidates(name: string, value: string): readonly string[] {
  const passwords = addressPasswords(value)
    .flatMap((each) => [each, percentDecoded(each)])
    .filter(isUnlikelyPassword);
  if (isSecretName(name)) {
    const isHidden = passwordName.test(name) ? isUnlikelyPassword : isUnlikely;
    return [...passwords, ...partsOf(value).filter(isHidden)];
  }
  if (name !== "BLANKET_ITEM") return passwords;
  // A step of a strict type gets the item of its run, `NAME=value …`, without the variables.
  const pairs = [...value.matchAll(/(?<=^| )(\w+)=(\S+)/g)];
  return [...passwords, ...pairs.flatMap(([, key = "", text = ""]) => candidates(key, text))];
}

/** `Bearer abc` and a list of keys are also printed in parts. */
function partsOf(value: string): readonly string[] {
  return value.split("\n").flatMap((line) => [line.trim(), ...line.split(/[\s,]+/)]);
}

function percentDecoded(text: string): string {
  return text.replaceAll(/%([2-7][\da-f])/gi, (_, hex: string) =>
    String.fromCodePoint(Number.parseInt(hex, 16)),
  );
}

function isUnlikely(value: string): boolean {
  if (value.length < charactersMin) return false;
  const hasMixedCase = /[a-z]/.test(value) && /[A-Z]/.test(value);
  return (hasMixedCase || /\d/.test(value)) && !isPath(value);
}

/** A word or a number alone, such as `postgres`, occurs in ordinary output. */
function isUnlikelyPassword(value: string): boolean {
  if (isUnlikely(value)) return true;
  const isMixed = /[a-z]/i.test(value) && /[^a-z]/i.test(value);
  return value.length >= passwordCharactersMin && isMixed && !isPath(value);
}

/** A part of a file's name, such as `train`, `Llama`, `oauth2`, `20240101` or `8B`. */
const plainWord = /^(?:.{0,4}|(?:[A-Z]?[a-z]*|[A-Z]+)\d{0,8})$/;

/** A key in base64 has slashes too, and one in 64 begins with one. */
export function isPath(value: string): boolean {
  if (/^(?:~|\.{1,2})?\//.test(value)) return !isRandomBase64(value);
  const isLikePath = value.includes("/") || /\.[a-z]{2,7}$/.test(value);
  return isLikePath && value.split(/[/._:-]/).every((part) => plainWord.test(part));
}

/** Two fifths of random base64 are capitals. A path has at most one for each word. */
function isRandomBase64(value: string): boolean {
  const capitals = value.replaceAll(/[^A-Z]/g, "").length;
  return /^[A-Za-z\d+/]{32,}=*$/.test(value) && capitals >= value.length / 6;
}

/** Returns a test for text that is the secret, or has a part of it that cannot occur by chance. */
export function revealsSecret(secret: string): (text: string) => boolean {
  const parts = hiddenValues({ SECRET: secret });
  const isLong = secret.length >= derivedCharactersMin;
  return (text) => (isLong && text === secret) || parts.some((part) => text.includes(part));
}

/** A checkpoint, or a value of a result, as it is shown. Tasks get it as it was written. */
export function maskHidden(text: string, environment: Environment): string {
  const values = hiddenValues(environment).toSorted((a, b) => b.length - a.length);
  return values.reduce((shown, value) => shown.replaceAll(value, masked), text);
}

export function maskResult(result: Environment, environment: Environment): Environment {
  return Object.fromEntries(
    Object.entries(result).map(([name, value]) => [name, maskHidden(value, environment)]),
  );
}
