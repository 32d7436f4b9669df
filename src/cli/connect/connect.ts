import { createClient, type Client } from "../../client/client.ts";
import type { connectionFlags, GivenFlags } from "../flags/flag-table.ts";
import { configuredUrl } from "./configured-url.ts";
import { readConnection } from "./connection.ts";
import { readCa } from "./read-ca.ts";

/** Connects to the node named by the flags, the environment or the config file. */
export function connect(flags: GivenFlags<typeof connectionFlags>): Client {
  const { url, token, caFile } = readConnection(flags, process.env, configuredUrl);
  return createClient({ url, token, ca: readCa(caFile) });
}
