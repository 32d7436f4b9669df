import { defaultUrl } from "../../client/base-url.ts";
import { BlanketError } from "../../core/errors.ts";
import type { connectionFlags, GivenFlags } from "../flags/flag-table.ts";
import { readWholeNumber } from "../flags/read-flag.ts";

export interface Connection {
  readonly url: string;
  readonly token: string | undefined;
  /** Path to a PEM file with CA certificates. */
  readonly caFile: string | undefined;
}

/**
 * Precedence: flags, environment, `configured`, default.
 *
 * @throws COMMAND_INVALID
 */
export function readConnection(
  { url, port, token, ca }: GivenFlags<typeof connectionFlags>,
  environment: Readonly<Record<string, string | undefined>>,
  configured?: (variables: typeof environment) => string | undefined,
): Connection {
  if (url !== undefined && port !== undefined) {
    throw new BlanketError("COMMAND_INVALID", "--url and --port cannot be used together.");
  }
  return {
    url:
      urlOf(url, port) ?? (environment["BLANKET_URL"] || configured?.(environment) || defaultUrl),
    token: token ?? (environment["BLANKET_TOKEN"] || undefined),
    caFile: ca ?? (environment["BLANKET_CA"] || undefined),
  };
}

function urlOf(url: string | undefined, port: string | undefined): string | undefined {
  if (port === undefined) return url;
  return `http://127.0.0.1:${readWholeNumber("--port", port, 1, 65_535)}`;
}
