import { createServer } from "node:net";

import { BlanketError } from "../../core/errors.ts";

/**
 * Finds out why libp2p could not listen. Its own error has no code.
 * @returns PORT_TAKEN or CONFIG_INVALID
 */
export async function listenFault(
  listen: readonly string[],
  cause: unknown,
): Promise<BlanketError> {
  for (const address of listen) {
    const code = await whyNot(address);
    if (code === "EADDRINUSE") return portTaken(address, cause);
    if (code !== undefined) return notHere(address, code, cause);
  }
  return notHere(listen.join(", "), "unknown error", cause);
}

function portTaken(address: string, cause: unknown): BlanketError {
  return new BlanketError(
    "PORT_TAKEN",
    `${address} is already in use, possibly by another node; choose another port with --listen.`,
    { address },
    cause,
  );
}

function notHere(address: string, code: string, cause: unknown): BlanketError {
  return new BlanketError(
    "CONFIG_INVALID",
    `cannot listen for peers on ${address} (${code}); use an address of this machine, such as /ip4/0.0.0.0/tcp/8774.`,
    { address },
    cause,
  );
}

/** Tries to listen on the address. Returns the errno name, or undefined on success. */
function whyNot(address: string): Promise<string | undefined> {
  const [, , host = "", , port] = address.split("/");
  return new Promise((resolve) => {
    const probe = createServer();
    probe.once("error", (error) => resolve("code" in error ? String(error.code) : error.message));
    probe.listen({ host, port: Number(port) }, () => probe.close(() => resolve(undefined)));
  });
}
