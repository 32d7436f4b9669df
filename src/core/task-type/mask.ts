import { isTable } from "../input/is-table.ts";
import { scriptVariable, typedVariable } from "./command-variables.ts";

type Environment = Readonly<Record<string, string>>;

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
 * because matching it would take quadratic time on a long value. People paste base64 without
 * escaping its slashes, but digits before a slash are a port.
 */
const addressPassword = /(:\/\/[^\s/:@]*:)(?:[^\s/@]+|(?!\d+\/)[A-Za-z\d+/=]+)@/g;

/**
 * Masks an environment for display: values with secret-looking names, and passwords in URLs, become
 * `***`. This is a heuristic against accidental exposure, not a security boundary.
 */
export function maskSecrets(environment: Environment): Environment {
  return Object.fromEntries(
    Object.entries(environment).map(([name, value]) => [name, maskValue(name, value)]),
  );
}

/** A shorter value, such as `true`, occurs in other text by chance. */
export const derivedCharactersMin = 6;

/** `NAME=value` in an item, up to the next such pair. */
const itemPair = /(?<=^| )(\w+)=(?:(?! \w+=).)*/gs;

/** Masks a task's variables, and the text that Blanket derives from them. */
export interface Masked {
  readonly variables: Environment;
  /** Masks a reason, which may quote a path that was built from the variables. */
  readonly text: (text: string) => string;
}

/**
 * Like `maskSecrets`, but also masks the values in `BLANKET_` variables such as the item. With
 * `isStep` it masks any variable that contains one, because a step can build it from others.
 */
export function maskDerived(environment: Environment, isStep: boolean): Masked {
  const variables = { ...maskSecrets(environment) };
  const secrets = Object.entries(environment).filter(([name, value]) => variables[name] !== value);
  const values = secrets.map(([, value]) => value);
  const item = environment["BLANKET_ITEM"];
  if (item !== undefined && item !== environment["BLANKET_INDEX"]) {
    variables["BLANKET_ITEM"] = maskArrayItem(item, secrets);
    if (variables["BLANKET_ITEM"] === masked) values.push(item);
  }
  const long = values.filter(({ length }) => length >= derivedCharactersMin);
  for (const [name, value] of long.length === 0 ? [] : Object.entries(variables)) {
    const isDerived = isStep || (name.startsWith("BLANKET_") && name !== typedVariable);
    if (isDerived && long.some((one) => value.includes(one))) variables[name] = masked;
  }
  long.sort((a, b) => b.length - a.length);
  return {
    variables,
    text: (text) => long.reduce((shown, one) => shown.replaceAll(one, masked), text),
  };
}

/** An item is a table's cell, a word or line of a variable, or the pairs of a matrix. */
function maskArrayItem(item: string, secrets: readonly (readonly [string, string])[]): string {
  let shown = item;
  for (const [name, value] of secrets.filter(([each]) => isSecretName(each))) {
    const parts = [value, ...value.split(value.includes("\n") ? /\r?\n/ : /[\s,]+/)];
    if (parts.includes(item)) return masked;
    shown = shown.replace(`${name}=${value}`, `${name}=${masked}`);
  }
  // A step of a strict type gets the item of its run without the variables.
  return maskValue("", shown).replace(itemPair, (pair, name: string) =>
    isSecretName(name) ? `${name}=${masked}` : pair,
  );
}

/** The passwords of the URLs in a value. */
export function addressPasswords(value: string): readonly string[] {
  if (!value.includes("@")) return [];
  return [...value.matchAll(addressPassword)].map(([all, start = ""]) =>
    all.slice(start.length, -1),
  );
}

/** One variable's value as it may be shown. A command is shown as it is. */
export function maskValue(name: string, value: string): string {
  if (name === scriptVariable || name === typedVariable) return value;
  return isSecretName(name) ? masked : value.replace(addressPassword, `$1${masked}@`);
}

/** The text that `maskSecrets` replaces: whole values, and the passwords of URLs. */
export function hiddenValues(environment: Environment): readonly string[] {
  return Object.entries(environment).flatMap(([name, value]) => {
    if (maskValue(name, value) === value) return [];
    return isSecretName(name) ? [value] : addressPasswords(value);
  });
}

type Table = Readonly<Record<string, unknown>>;

/**
 * Masks a task type file for display. The file may be invalid, so this also covers the usual wrong
 * ways to write a default: `NAME = "value"`, `"NAME=value"` and a misspelled `value` key.
 */
export function maskTypeDocument(document: Table): Table {
  const { steps } = document;
  if (!isTable(steps)) return maskKeys(document);
  // A step's name, such as `rotate-keys`, is not that of a variable.
  const shown = Object.entries(steps).map(([name, step]) => [
    name,
    isTable(step) ? maskKeys(step) : maskTable({ [name]: step })[name],
  ]);
  return { ...maskKeys({ ...document, steps: {} }), steps: Object.fromEntries(shown) };
}

function maskKeys({ secrets, ...document }: Table): Table {
  // `secrets` lists names, not values.
  const shown = Array.isArray(secrets) ? secrets.map(maskAny) : masked;
  const { schedule, hook, as: itemName, each } = document;
  const hasSecretItems = typeof itemName === "string" && isSecretName(itemName);
  return {
    ...maskTable(document),
    ...(secrets === undefined ? {} : { secrets: shown }),
    ...(hasSecretItems && Array.isArray(each) && { each: each.map(() => masked) }),
    ...(Array.isArray(schedule) && { schedule: schedule.map(maskSchedule) }),
    ...(Array.isArray(hook) && { hook: hook.map(maskHook) }),
  };
}

/** A schedule's name, such as `rotate-keys`, is not that of a variable. */
function maskSchedule(table: unknown): unknown {
  if (typeof table !== "object" || table === null || !("name" in table)) return maskItem(table);
  const { name, ...rest } = table;
  return { name: maskAny(name), ...maskTable(rest) };
}

/** `secret` is a name. If it does not look like one, the value may have been pasted there. */
function maskHook(table: unknown): unknown {
  const shown = maskSchedule(table);
  const secret = isTable(table) && table["secret"];
  const isName = typeof secret === "string" && /^[A-Z][A-Z\d_]*$/.test(secret);
  return isName && isTable(shown) ? { ...shown, secret } : shown;
}

const commandKeys = new Set(["command", "wait_for", scriptVariable]);

function maskTable(table: Table): Table {
  const { name } = table;
  const declaresSecret = typeof name === "string" && isSecretName(name);
  return Object.fromEntries(
    Object.entries(table).map(([key, value]) => {
      const isCommand = commandKeys.has(key) || (key === "value" && name === scriptVariable);
      if (isCommand && typeof value === "string") return [key, value];
      const isValue = declaresSecret && !["name", "description", "type", "command"].includes(key);
      return [key, isValue || isSecretName(key) ? masked : maskAny(value)];
    }),
  );
}

function maskAny(value: unknown): unknown {
  if (Array.isArray(value)) return value.map(maskItem);
  if (typeof value === "object" && value !== null) return maskTable(value as Table);
  if (typeof value !== "string") return value;
  // `$PASSWORD` and `{{.PASSWORD}}` only name the secret.
  return value.replace(addressPassword, (whole, start: string) =>
    /^(?:\$\w+|\$\{\w+\}|\{\{\.\w+\}\})@$/.test(whole.slice(start.length))
      ? whole
      : `${start}${masked}@`,
  );
}

function maskItem(item: unknown): unknown {
  const name = typeof item === "string" ? /^(\w+)=/.exec(item)?.[1] : undefined;
  return name !== undefined && isSecretName(name) ? `${name}=${masked}` : maskAny(item);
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

/** Whether the node has replaced the value, or the password of a URL in it. */
export function isMasked(value: string): boolean {
  return value === masked || value.includes(`:${masked}@`);
}
