// Reads the contexts file: docs/connecting.md.

import { absolute, homeOf } from "../../config/places.ts";
import { decodeText } from "../../core/decode-text.ts";
import { BlanketError, errnoOf } from "../../core/errors.ts";
import { isTable } from "../../core/input/is-table.ts";
import { parseBaseUrl } from "../base-url.ts";

export type Environment = Readonly<Record<string, string | undefined>>;

export interface StoredContext {
  readonly urls: readonly string[];
  readonly token?: string | undefined;
  /** PEM. */
  readonly ca?: string | undefined;
}

export interface Contexts {
  readonly version: 1;
  readonly current?: string | undefined;
  readonly contexts: Readonly<Record<string, StoredContext>>;
}

/** The built-in context: the node on this machine. */
export const localContext = "local";

/** Undefined without a home directory. */
export function contextsPath(
  environment: Environment,
  platform = process.platform,
): string | undefined {
  const { BLANKET_CONTEXTS_FILE: named, XDG_CONFIG_HOME: config } = environment;
  const home = homeOf(environment, platform);
  const base = [config, home && `${home}/.config`].find((path) => absolute(path, platform));
  return named || (base && `${base}/blanket/contexts.json`);
}

/** @throws CONFIG_INVALID, whose message never quotes a token */
export function readContexts(path: string | undefined): Contexts {
  const { existsSync, readFileSync } = process.getBuiltinModule("node:fs");
  const none = { version: 1, contexts: {} } as const;
  if (path === undefined || !existsSync(path)) return none;
  let problem: string | undefined;
  try {
    const decoded = decodeText(readFileSync(path));
    const value: unknown = decoded.text.trim() === "" ? none : JSON.parse(decoded.text);
    problem = decoded.problem === undefined ? problemOf(value) : "is not UTF-8 text";
    if (problem === undefined) return value as Contexts;
  } catch (error) {
    problem =
      error instanceof SyntaxError
        ? `is not valid JSON${/ \(line \d+ column \d+\)$/.exec(error.message)?.[0] ?? ""}`
        : `cannot be read (${errnoOf(error, "error")})`;
  }
  const message = `the contexts file ${path} ${problem}; repair it, or move it away and log in again.`;
  throw new BlanketError("CONFIG_INVALID", message, { file: path });
}

function problemOf(file: unknown): string | undefined {
  if (!isTable(file) || file["version"] !== 1) return 'does not have "version": 1';
  const { current = "", contexts } = file;
  if (typeof current !== "string") return 'has a "current" that is not a name';
  if (!isTable(contexts)) return 'has no object "contexts"';
  for (const [name, context] of Object.entries(contexts)) {
    const key = invalidKey(isTable(context) ? context : {});
    if (key !== undefined) return `has no valid "${key}" in the context ${JSON.stringify(name)}`;
  }
  return undefined;
}

function invalidKey({ urls, token, ca = "" }: Readonly<Record<string, unknown>>) {
  const isList = Array.isArray(urls) && urls.length > 0;
  if (!isList || urls.some((url) => typeof url !== "string")) return "urls";
  if (token !== undefined && !isToken(token)) return "token";
  return typeof ca === "string" ? undefined : "ca";
}

export function isToken(value: unknown): boolean {
  return typeof value === "string" && /^[\x21-\x7e]+$/.test(value);
}

/** @throws COMMAND_INVALID */
export function contextNamed({ contexts }: Contexts, name: string): StoredContext {
  const context = Object.hasOwn(contexts, name) ? contexts[name] : undefined;
  if (context !== undefined) return context;
  const known = [...Object.keys(contexts), localContext].join(", ");
  throw new BlanketError(
    "COMMAND_INVALID",
    `there is no context ${JSON.stringify(name)}; choose one of ${known}, or add it with \`blanket login\`.`,
    { context: name },
  );
}

export function hasAddress({ urls }: StoredContext, address: string): boolean {
  return urls.map(parseBaseUrl).includes(parseBaseUrl(address));
}
