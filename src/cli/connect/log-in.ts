// Checks a cluster's addresses, and stores them as the current context.

import { fullAddress, parseBaseUrl, splitAddresses } from "../../client/base-url.ts";
import { createClient } from "../../client/client.ts";
import {
  type Contexts,
  contextsPath,
  hasAddress,
  isToken,
  localContext,
  readContexts,
  type StoredContext,
} from "../../client/connect/contexts.ts";
import { mayPass, hasCode } from "../../client/failures.ts";
import type { CallerView } from "../../core/access/caller.ts";
import { BlanketError } from "../../core/errors.ts";
import { harmless } from "../../present/harmless.ts";
import { invalidFlag } from "../flags/read-flag.ts";
import { readSecret } from "../terminal/read-secret.ts";
import { say } from "../terminal/terminal.ts";
import { changeContexts, warnIfOverridden } from "./change-contexts.ts";
import { clientOptions } from "./client-options.ts";

/** Returns a sentence for the user. */
export async function logIn(
  url: string,
  given: { readonly name?: string | undefined; readonly ca?: string | undefined },
): Promise<string> {
  const addresses = splitAddresses(url);
  const urls = [...new Set(addresses.map(fullAddress))];
  const name = readName(given.name, addresses[0]);
  const caFile = given.ca ?? (process.env["BLANKET_CA"] || undefined);
  const path = contextsPath(process.env);
  // This fails before the user has typed a token.
  const before = replaced(readContexts(path), name, urls);
  const { ca } = clientOptions({ url, caFile, ca: before?.ca });
  const { token, caller, isInputEmpty } = await signIn({ urls, ca });
  await changeContexts(path, (file) => {
    const old = replaced(file, name, urls);
    if (old?.token !== undefined && token === undefined) throw taken(name, "has a token");
    const contexts = { ...file.contexts, [name]: { ...old, urls, token, ca } };
    return { ...file, current: name, contexts };
  });
  if (isInputEmpty)
    say(
      "blanket: warning: the input was empty, so no token was stored; the nodes accept you without one.",
    );
  warnIfOverridden();
  const who = harmless(`${caller.owner}, with scope ${caller.scope}`);
  return `Logged in as ${who}. The current context is ${name}.`;
}

function readName(given: string | undefined, address: string): string {
  const name = given ?? new URL(parseBaseUrl(address)).hostname.replaceAll(/[[\]]/g, "");
  if (name === localContext) throw invalidFlag("--name", name, "that is built in; choose another");
  if (/^(?!-)[\p{L}\p{N}_.:@-]+$/u.test(name)) return name;
  throw invalidFlag("--name", name, "use letters, digits and _ . : @ -");
}

/** A login replaces a context only if they share an address. */
function replaced({ contexts }: Contexts, name: string, urls: readonly string[]) {
  const old = Object.hasOwn(contexts, name) ? contexts[name] : undefined;
  if (old === undefined || urls.some((url) => hasAddress(old, url))) return old;
  throw taken(name, "has other addresses");
}

function taken(name: string, why: string): BlanketError {
  return new BlanketError(
    "COMMAND_INVALID",
    `the context ${name} ${why}, which this login would drop; choose another --name, or run \`blanket context rm ${name}\` first.`,
  );
}

interface SignIn {
  readonly token?: string;
  readonly caller: CallerView;
  readonly isInputEmpty?: boolean;
}

async function signIn(context: StoredContext): Promise<SignIn> {
  try {
    if (context.urls.every((url) => url.startsWith("ssh:")))
      return { caller: await check(context) };
  } catch (error) {
    if (!hasCode(error, "TOKEN_REQUIRED")) throw error;
  }
  const token = (await readSecret("the access token")).trim();
  if (token === "") return { caller: await check(context), isInputEmpty: true };
  if (isToken(token)) return { token, caller: await check({ ...context, token }) };
  const message = "the input is not a token; pass the one word that `blanket token create` prints.";
  throw new BlanketError("COMMAND_INVALID", message);
}

/** Some nodes may be down. One is asked at a time, because ssh may prompt. */
async function check({ urls, ...access }: StoredContext): Promise<CallerView> {
  const answers: { url: string; caller: CallerView; ids: readonly string[] }[] = [];
  const down: BlanketError[] = [];
  for (const url of urls) {
    const client = createClient(clientOptions({ url, ...access }));
    try {
      const caller = await client.whoami();
      // A token works in only one cluster anyway, and may be unable to list nodes.
      const nodes = access.token === undefined ? await client.nodes() : [];
      answers.push({ url: client.url, caller, ids: nodes.map(({ id }) => id) });
    } catch (error) {
      if (!(error instanceof BlanketError)) throw error;
      const { code, message, details } = error;
      const named = message.includes(client.url) ? message : `${client.url}: ${message}`;
      const failure = new BlanketError(code, named, details, error);
      const isTls = /CERT|SIGNATURE|EPROTO/.test(String(details["reason"]));
      if (isTls || !mayPass(error) || down.push(failure) === urls.length) throw failure;
      say(`blanket: warning: ${client.url} does not answer, so it was not checked.`);
    } finally {
      client.close();
    }
  }
  const first = answers[0] as (typeof answers)[number];
  const other = answers.find(
    ({ ids }) => ids.length > 0 && !ids.some((id) => first.ids.includes(id)),
  );
  if (other === undefined) return first.caller;
  const message = `${first.url} and ${other.url} are in different clusters; log in to each on its own.`;
  throw new BlanketError("COMMAND_INVALID", message);
}
