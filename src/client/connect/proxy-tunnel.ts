import type { Socket } from "node:net";

import { proxyError, unreachable } from "../failures.ts";

interface TunnelOptions {
  readonly timeoutMs: number;
  readonly signal?: AbortSignal | undefined;
}

/**
 * Asks a forward proxy for a connection to the node at `url`. Node.js does that only for https://,
 * and a proxy drops the `Upgrade` header of a plain request.
 */
export function throughProxy(url: string, proxy: string, options: TunnelOptions): Promise<Socket> {
  const { hostname, port } = new URL(url);
  const target = `${hostname}:${port || 80}`;
  const { origin, protocol, username, password } = new URL(proxy);
  const { unescape } = process.getBuiltinModule("node:querystring");
  const login = Buffer.from(`${unescape(username)}:${unescape(password)}`).toString("base64");
  const library = process.getBuiltinModule(protocol === "http:" ? "node:http" : "node:https");
  return new Promise((resolve, reject) => {
    const fail = (error: Error) => reject(proxyError(url, proxy, error) ?? unreachable(url, error));
    const sent = library.request(origin, {
      method: "CONNECT",
      path: target,
      headers: {
        host: target,
        ...((username || password) && { "proxy-authorization": `Basic ${login}` }),
      },
      agent: false,
      // The proxy's certificate has its own name, and not that in the `Host` header.
      servername: nameForTls(origin),
      timeout: options.timeoutMs,
      signal: options.signal,
    });
    sent.on("error", fail);
    sent.once("timeout", () => sent.destroy(Object.assign(new Error(), { code: "TIMEOUT" })));
    sent.once("connect", ({ statusCode = 0 }, socket) => {
      if (statusCode >= 200 && statusCode < 300) return resolve(socket);
      socket.destroy();
      fail(Object.assign(new Error("the proxy refused the tunnel"), { statusCode }));
    });
    sent.end();
  });
}

/** TLS has no name for an IP address. */
function nameForTls(origin: string): string {
  const { hostname } = new URL(origin);
  const isAddress = hostname.startsWith("[") || /^[\d.]+$/.test(hostname);
  return isAddress ? "" : hostname;
}
