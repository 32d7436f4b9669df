import { createServer } from "node:net";

import { showPeerAddress } from "../../contract/config/peer-address.ts";
import { BlanketError } from "../../core/errors.ts";

export interface BindOptions {
  readonly host: string;
  /** 0 picks a free port. */
  readonly port: number;
  /** This is the server of `hook_listen`. */
  readonly isOnlyForHooks?: true;
}

/**
 * Checks the address early, so that a node that cannot start creates no files.
 *
 * @throws PORT_TAKEN, CONFIG_INVALID
 */
export async function assertCanListen(options: BindOptions): Promise<void> {
  const host = listenedHost(options.host);
  const cause = await whyNot(host, options.port);
  if (cause !== undefined) throw bindError(cause, { ...options, host });
}

/** `localhost` may resolve to IPv6 for the server and to IPv4 for the client. */
export function listenedHost(host: string): string {
  return host === "localhost" ? "127.0.0.1" : host;
}

export function bindError(
  cause: unknown,
  { host, port, isOnlyForHooks }: BindOptions,
): BlanketError {
  const code = (cause as NodeJS.ErrnoException | null)?.code;
  const at = showPeerAddress({ host, port });
  switch (code) {
    case "EADDRINUSE":
      return new BlanketError(
        "PORT_TAKEN",
        `${at} is already in use, possibly by another node; choose another port with ${isOnlyForHooks ? "hook_listen" : "--http"}.`,
        { host, port },
        cause,
      );
    case "EACCES":
      return new BlanketError(
        "CONFIG_INVALID",
        `permission denied to listen on ${at}; use a port of 1024 or higher.`,
        { host, port },
        cause,
      );
    case undefined:
    default:
      return new BlanketError(
        "CONFIG_INVALID",
        `cannot listen on ${at} (${code ?? "unknown error"}); use an address of this machine, such as 127.0.0.1.`,
        { host, port },
        cause,
      );
  }
}

/** Tries to listen on the address and returns the error, if any. */
export function whyNot(host: string, port: number): Promise<Error | undefined> {
  return new Promise((resolve) => {
    const probe = createServer();
    probe.once("error", resolve);
    probe.listen({ host, port }, () => {
      probe.close(() => {
        resolve(undefined);
      });
    });
  });
}
