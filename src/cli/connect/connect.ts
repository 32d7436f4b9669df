import { parseBaseUrl } from "../../client/base-url.ts";
import { createClient, type Client } from "../../client/client.ts";
import { proxyFor } from "../../client/proxy.ts";
import type { connectionFlags, GivenFlags } from "../flags/flag-table.ts";
import { configuredUrl } from "./configured-url.ts";
import { readConnection } from "./connection.ts";
import { readCa } from "./read-ca.ts";

/** Connects to the node named by the flags, the environment or the config file. */
export function connect(flags: GivenFlags<typeof connectionFlags>): Client {
  const { url, token, caFile } = readConnection(flags, process.env, configuredUrl);
  const proxy = proxyFor(new URL(parseBaseUrl(url)), process.env);
  return createClient({ url, token, proxy, ca: readCa(caFile) });
}
