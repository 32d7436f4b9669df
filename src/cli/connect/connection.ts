import type { Environment } from "../../client/connect/contexts.ts";
import { resolveSettings, type Settings } from "../../client/connect/settings.ts";
import type { connectionFlags, GivenFlags } from "../flags/flag-table.ts";
import { readWholeNumber, usage } from "../flags/read-flag.ts";

/** @throws COMMAND_INVALID, CONFIG_INVALID */
export function readConnection(
  { url, port, token, ca, context }: GivenFlags<typeof connectionFlags>,
  environment: Environment,
  configured?: (variables: Environment) => string | undefined,
): Settings {
  if (url !== undefined && port !== undefined) {
    throw usage("--url and --port cannot be used together.");
  }
  const given = { url: urlOf(url, port), token, caFile: ca, context };
  return resolveSettings(given, environment, configured);
}

function urlOf(url: string | undefined, port: string | undefined): string | undefined {
  if (port === undefined) return url;
  return `http://127.0.0.1:${readWholeNumber("--port", port, 1, 65_535)}`;
}
