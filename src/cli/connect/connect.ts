import { createClient, type Client } from "../../client/client.ts";
import { configuredUrl } from "../../config/configured-url.ts";
import type { BlanketError } from "../../core/errors.ts";
import { noteSilence } from "../enter/notices.ts";
import type { connectionFlags, GivenFlags } from "../flags/flag-table.ts";
import { say } from "../terminal/terminal.ts";
import { clientOptions } from "./client-options.ts";
import { readConnection } from "./connection.ts";

/** Connects to the node named by the flags, the environment, a context or the config file. */
export function connect(
  flags: GivenFlags<typeof connectionFlags>,
  environment = process.env,
  recover?: (refusal: BlanketError) => Promise<boolean>,
): Client {
  const options = clientOptions(readConnection(flags, environment, configuredUrl));
  return createClient({ ...options, onRetry: reportOverloadOnce(), onSilence, recover });
}

/** A function of its own, so that a command without streams does not load the notices. */
function onSilence(isSilent: boolean): void {
  noteSilence(isSilent);
}

function reportOverloadOnce(): (refusal: BlanketError) => void {
  let isReported = false;
  return ({ details }) => {
    if (isReported || details["reason"] !== "OVERLOADED") return;
    isReported = true;
    say("The node is overloaded with submissions; retrying until it has room.");
  };
}
