import type { SignInLink } from "../../client/access.ts";
import type { Client } from "../../client/client.ts";
import { trustMachineCas } from "../../config/trusted-cas.ts";
import { linkFragment } from "../../core/access/sign-in-link.ts";
import { isLoopback } from "../../core/membership/addresses.ts";
import { harmless } from "../../present/harmless.ts";
import { asJson } from "../actions/submit.ts";
import { readScreen } from "../terminal/screen.ts";
import { print, say } from "../terminal/terminal.ts";

const checkMsMax = 3_000;

export async function printLink(client: Client, isJson: boolean): Promise<void> {
  const link = await client.createSignInLink();
  const { owner, scope, expiresAt, tokenExpiresAt } = link;
  if (link.webUrl?.startsWith("https:")) trustMachineCas(process.env);
  const { base, warnings } = await chooseAddress(link, client.url);
  const url = `${base}/ui/${linkFragment}${link.code}`;
  if (isJson) {
    await print(asJson({ url, owner, scope, expiresAt, tokenExpiresAt }));
  } else {
    if (isExternal(base)) await printQrCode(url);
    await print(`${harmless(url)}\n`);
    say(
      `This link works once, for five minutes. It signs a browser in as ${harmless(owner)}, with scope ${scope}, until ${tokenExpiresAt.slice(0, 10)}.`,
    );
  }
  for (const warning of warnings) say(`blanket: warning: ${warning}`);
}

/** It ignores NO_COLOR, because the code cannot be read without its colours. */
async function printQrCode(url: string): Promise<void> {
  const { isTerminal, columns } = readScreen(process.env);
  if (!isTerminal || process.env["TERM"] === "dumb") return;
  const { renderQrCode } = await import("./qr-code.ts");
  const drawing = renderQrCode(url, columns) ?? "The terminal is too narrow for the QR code.\n";
  // As bytes, because the colours would be escaped in a string.
  await print(Buffer.from(drawing));
}

/** `calledUrl` is the address at which this command has reached the node. */
export async function chooseAddress(
  { id, nodeUrl, webUrl, webInstalled }: SignInLink,
  calledUrl: string,
): Promise<{ readonly base: string; readonly warnings: readonly string[] }> {
  const warnings: string[] = [];
  if (!webInstalled)
    warnings.push("the web UI is not installed; run `blanket web install` on the node's machine.");
  // A node behind a proxy or in a container does not know the address that others use.
  const base = isExternal(calledUrl) ? calledUrl : nodeUrl;
  if (webUrl !== undefined) {
    if (await knowsLink(webUrl, id)) return { base: webUrl, warnings };
    warnings.push(
      `web_url does not lead from here to this node, so the link uses ${base}; if it does from your browser, replace that part with ${webUrl}.`,
    );
  }
  if (!isExternal(base)) warnings.push(loopbackAdvice(new URL(base)));
  return { base, warnings };
}

/** Sends neither a token nor the code, because any server may be at that address. */
async function knowsLink(base: string, id: string): Promise<boolean> {
  try {
    const signal = AbortSignal.timeout(checkMsMax);
    const response = await fetch(`${base}/token/link/${id}`, { signal, redirect: "error" });
    return ((await response.json()) as { readonly usable?: unknown }).usable === true;
  } catch {
    return false;
  }
}

function isExternal(url: string): boolean {
  if (!/^https?:/.test(url)) return false;
  const host = new URL(url).hostname.replaceAll(/[[\]]/g, "");
  return !isLoopback(host) && !["localhost", "0.0.0.0", "::"].includes(host);
}

function loopbackAdvice(url: URL): string {
  const port = url.port || (url.protocol === "https:" ? "443" : "80");
  return `the node listens only on loopback, so other devices cannot open this link. Put http = "0.0.0.0:${port}" at the top of its blanket.toml, restart it, and get a new link. Or run \`ssh -L ${port}:${url.hostname}:${port} HOST\` on your computer, with the node's machine as HOST, and open this link there.`;
}
