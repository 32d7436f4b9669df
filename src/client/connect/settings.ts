import { BlanketError } from "../../core/errors.ts";
import { defaultUrl, parseBaseUrl, splitAddresses } from "../base-url.ts";
import {
  contextNamed,
  contextsPath,
  type Environment,
  hasAddress,
  localContext,
  readContexts,
} from "./contexts.ts";

export interface Settings {
  /** One address, or several with commas between them. */
  readonly url: string;
  readonly token?: string | undefined;
  /** The path of CA certificates. It wins over `ca`. */
  readonly caFile?: string | undefined;
  readonly ca?: string | undefined;
  /** The stored context that gave the addresses. */
  readonly context?: string | undefined;
}

type Given = { readonly [Name in "url" | "token" | "caFile" | "context"]?: string | undefined };

/**
 * Precedence: `given`, variables, the stored context, `configured`, the default.
 *
 * @see docs/connecting.md#which-settings-apply
 * @throws COMMAND_INVALID, CONFIG_INVALID
 */
export function resolveSettings(
  given: Given,
  environment: Environment,
  configured?: (environment: Environment) => string | undefined,
): Settings {
  // The token in the variables is meant for the address in them.
  const isOverridden = given.context !== undefined && Boolean(environment["BLANKET_URL"]);
  const variable = (name: string) => (!isOverridden && environment[name]) || undefined;
  const url = given.url ?? variable("BLANKET_URL");
  const stored: Partial<Settings> = storedSettings(given.context, url, environment) ?? {};
  return {
    ...stored,
    url: url ?? stored.url ?? configured?.(environment) ?? defaultUrl,
    token: given.token ?? variable("BLANKET_TOKEN") ?? stored.token,
    caFile: given.caFile ?? variable("BLANKET_CA"),
  };
}

/** Reads the file only if it matters, so that a damaged one can be bypassed. */
function storedSettings(
  given: string | undefined,
  url: string | undefined,
  environment: Environment,
): Settings | undefined {
  if (given === undefined && (url !== undefined || environment["BLANKET_TASK_ID"]))
    return undefined;
  const named = given ?? (environment["BLANKET_CONTEXT"] || undefined);
  if (named === localContext) return undefined;
  const file = readContexts(contextsPath(environment));
  const name = named ?? file.current ?? localContext;
  if (name === localContext) return undefined;
  const context = contextNamed(file, name);
  const foreign = url && splitAddresses(url).find((one) => !hasAddress(context, one));
  if (foreign) {
    throw new BlanketError(
      "COMMAND_INVALID",
      `${parseBaseUrl(foreign)} is not an address of the context ${name}; leave out one of the two, or log in again with all addresses.`,
      { context: name },
    );
  }
  return { url: context.urls.join(","), token: context.token, ca: context.ca, context: name };
}

/** @throws COMMAND_INVALID */
export function caOf(
  { ca, caFile: path }: Pick<Settings, "ca" | "caFile">,
  read = (file: string) => process.getBuiltinModule("node:fs").readFileSync(file, "utf8"),
): string | undefined {
  if (path === undefined) return ca;
  try {
    return read(path);
  } catch (cause) {
    throw new BlanketError(
      "COMMAND_INVALID",
      `cannot read the CA certificates in ${path}; pass a readable PEM file with --ca or BLANKET_CA.`,
      { path },
      cause,
    );
  }
}
