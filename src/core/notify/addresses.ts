// The names in a mail channel, and `{owner}` in its addresses.
// @see docs/notifications.md#mail-each-person

import type { ChannelConfig } from "./channel.ts";

export const ownerPlaceholder = "{owner}";

/** Narrower than RFC 5321: servers route by `%` and `!`, and give the mail of `a+b` to `a`. */
const localPart = /^\w[\w'-]*(?:\.[\w'-]+)*$/;
const domainName = /^[a-z\d-]+(?:\.[a-z\d-]+)*$/i;

/**
 * The name with which a machine greets a mail server. Servers refuse names without a domain, and
 * those of the loopback address.
 */
export function greetingName(hostName: string, senderDomain: string): string {
  const host = hostName.toLowerCase().replace(/\.local(?:domain)?$/, "");
  const isUsable = domainName.test(host) && host !== "localhost";
  if (isUsable && host.includes(".")) return host;
  if (!domainName.test(senderDomain)) return isUsable ? host : "localhost";
  const isComplete = !isUsable || `${senderDomain}.`.startsWith(`${host}.`);
  return isComplete ? senderDomain : `${host}.${senderDomain}`;
}

/** A host name, or an address in brackets (RFC 5321, 4.1.3). */
export function isGreetingName(name: string): boolean {
  return domainName.test(name) || /^\[(?:[\d.]+|IPv6:[\da-f:.]+)\]$/i.test(name);
}

/** The placeholder alone, or once before the `@`. */
export function isOwnerTemplate(address: string): boolean {
  return /^(?:\{owner\}|[\w.+-]*\{owner\}[\w.+-]*@[\p{L}\p{N}.-]+)$/u.test(address);
}

export function ownerTemplateOf(channel: ChannelConfig | undefined): string | undefined {
  return channel?.kind === "mail" ? channel.toOwner : undefined;
}

/** Undefined if the name does not fit. A shortened or escaped name could be someone else's. */
export function ownerAddress(template: string, account: string): string | undefined {
  if (template !== ownerPlaceholder)
    return localPart.test(account) ? template.replace(ownerPlaceholder, account) : undefined;
  // SMTP requires a domain.
  const [name = "", domain = "localhost", ...more] = account.split("@");
  const isValid = localPart.test(name) && domainName.test(domain) && more.length === 0;
  return isValid ? `${name}@${domain}` : undefined;
}

export function describeNoAddress(account: string): string {
  const isAddress = ownerAddress(ownerPlaceholder, account) !== undefined;
  const advice = isAddress ? 'a channel with to = ["{owner}"]' : "a channel with a fixed address";
  return `the account name ${account} does not fit into the channel's mail address; use ${advice}`;
}

/** For each channel with `{owner}`: whether it writes `only` to owners, or `also` to others. */
export function ownerChannelsIn(
  channels: Readonly<Record<string, ChannelConfig>>,
): Readonly<Record<string, string>> {
  const entries = Object.entries(channels).flatMap(([name, channel]) => {
    if (channel.kind !== "mail" || channel.toOwner === undefined) return [];
    return [[name, channel.to.length === 0 ? "only" : "also"] as const];
  });
  return Object.fromEntries(entries);
}
