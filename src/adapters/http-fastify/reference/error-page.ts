import type { IncomingMessage } from "node:http";

import { frame } from "./frame.ts";
import { html, prose, type Html } from "./html.ts";

/**
 * Whether a browser will show the response. `Accept` is not enough, because some HTTP libraries
 * list HTML first. Browsers send `Sec-Fetch-Dest` only over HTTPS and to loopback.
 */
export function isNavigation({ method, headers }: IncomingMessage): boolean {
  if (method !== "GET" || headers.accept?.startsWith("text/html") !== true) return false;
  return headers["sec-fetch-dest"] === "document" || "upgrade-insecure-requests" in headers;
}

/** The steps never contain the request's host name, which another site may have chosen. */
const nextSteps: Readonly<Record<string, Html>> = {
  HOST_FOREIGN: html`<p>
      If the name is yours, add it to the node's <code>blanket.toml</code> above the first table,
      without the port. Then restart the node, and reload this page.
    </p>
    <pre>host_names = ["NAME"]</pre>`,
  TOKEN_REQUIRED: html`<p>To sign in to the web UI, run this on the node's machine:</p>
    <pre>blanket web link</pre>`,
};

export function renderErrorPage(code: string, message: string): string {
  const main = html`<h1>Blanket cannot show this page</h1>
    <p><code>${code}</code>: ${prose(message)}</p>
    ${nextSteps[code] ?? ""}`;
  return frame("Blanket", html``, main).markup;
}
