import { execFile } from "node:child_process";
import { isIP } from "node:net";
import { hostname } from "node:os";

import { isLoopback } from "../../core/membership/addresses.ts";
import type { Clock } from "../../ports/clock.ts";

/** Returns the IP addresses at which another machine may be. An unknown name has none. */
export type HostLookup = (name: string, signal: AbortSignal) => Promise<readonly string[]>;

/** A DHCP server may register a name some time after the machine has booted. */
const keepMs = 30_000;
/** Enough for the resolver to give up on one name server, and to ask the next. */
const timeoutMs = 12_000;

/** Looks up one name at a time, and reuses recent answers. */
export function createHostLookup(clock: Clock, resolve: HostLookup = getent): HostLookup {
  const answers = new Map<string, { at: number; hosts: Promise<readonly string[]> }>();
  let last: Promise<readonly string[]> = Promise.resolve([]);
  return (name, signal) => {
    for (const [key, { at }] of answers) if (clock.monotonic() - at >= keepMs) answers.delete(key);
    const known = answers.get(name);
    if (known !== undefined) return known.hosts;
    last = last.then(async () => {
      const hosts = signal.aborted ? [] : await resolve(name, signal).catch(() => []);
      answer.at = clock.monotonic();
      // Debian maps a machine's own name to 127.0.1.1, and /etc/hosts is often copied.
      return [...new Set(hosts)].filter((host) => isIP(host) !== 0 && !isLoopback(host));
    });
    const answer = { at: Infinity, hosts: last };
    answers.set(name, answer);
    return last;
  };
}

/**
 * Asks the system's resolver in a child process. `dns.lookup` cannot be cancelled: with a silent
 * name server, it would hold a thread of the pool that the store uses, and delay the node's exit.
 */
function getent(name: string, signal: AbortSignal): Promise<readonly string[]> {
  if (name === hostname()) return Promise.resolve([]);
  return new Promise((resolve) => {
    execFile("getent", ["ahosts", "--", name], { signal, timeout: timeoutMs }, (_error, output) =>
      resolve(output.match(/^\S+/gm) ?? []),
    );
  });
}
