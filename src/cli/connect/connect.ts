import { parseBaseUrl } from "../../client/base-url.ts";
import { createClient, type Client } from "../../client/client.ts";
import { proxyFor } from "../../client/proxy.ts";
import type { BlanketError } from "../../core/errors.ts";
import type { connectionFlags, GivenFlags } from "../flags/flag-table.ts";
import { say } from "../terminal/terminal.ts";
import { configuredUrl } from "./configured-url.ts";
import { readConnection } from "./connection.ts";
import { readCa } from "./read-ca.ts";

/** Connects to the node named by the flags, the environment or the config file. */
export function connect(flags: GivenFlags<typeof connectionFlags>): Client {
  const { url, token, caFile } = readConnection(flags, process.env, configuredUrl);
  const proxy = proxyFor(new URL(parseBaseUrl(url)), process.env);
  return createClient({ url, token, proxy, ca: readCa(caFile), onRetry: reportOverloadOnce() });
}

function reportOverloadOnce(): (refusal: BlanketError) => void {
  let isReported = false;
  return ({ details }) => {
    if (isReported || details["reason"] !== "OVERLOADED") return;
    isReported = true;
    say("The node is overloaded with submissions; retrying until it has room.");
  };
}
