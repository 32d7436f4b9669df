import { createReadStream } from "node:fs";
import type { RequestListener, Server, ServerOptions } from "node:http";
import { createServer } from "node:https";
import { buffer } from "node:stream/consumers";
import { createSecureContext } from "node:tls";

import { BlanketError } from "../../core/errors.ts";
import { limits } from "../../core/limits.ts";
import type { Clock } from "../../ports/clock.ts";
import type { Log } from "../../ports/log.ts";

/** Absolute paths of PEM files. */
export interface TlsFiles {
  /** The certificate, followed by any intermediate certificates. */
  readonly certificate: string;
  readonly key: string;
}

export interface Tls {
  serve(listener: RequestListener): Server;
  /** Stops polling for renewed certificates. */
  stop(): void;
}

/** Rare enough to be cheap, and frequent enough for certificates that are renewed daily. */
const lookEveryMs = 30_000;

/** The same as the timeout for request headers. */
const handshakeTimeoutMs = 15_000;

/**
 * Creates a TLS server that reloads renewed certificates for new connections. The old pair stays in
 * use until both new files are valid.
 *
 * @throws CONFIG_INVALID if the files cannot be read or do not match
 */
export async function openTls(
  files: TlsFiles,
  options: ServerOptions,
  { clock, log }: { readonly clock: Clock; readonly log: Log },
): Promise<Tls> {
  let pair = await readPair(files);
  const server = createServer({ ...options, ...pair, handshakeTimeout: handshakeTimeoutMs });
  let cancel = clock.after(lookEveryMs, look);
  let isStopped = false;

  function look(): void {
    renew()
      .catch((error: unknown) =>
        log.warn("cannot load the new TLS certificate; keeping the old one", { error }),
      )
      .finally(() => {
        if (!isStopped) cancel = clock.after(lookEveryMs, look);
      });
  }

  async function renew(): Promise<void> {
    const found = await readPair(files);
    if (found.cert.equals(pair.cert) && found.key.equals(pair.key)) return;
    server.setSecureContext(found);
    pair = found;
    log.info("reloaded the TLS certificate", { certificate: files.certificate });
  }

  return {
    serve: (listener) => server.on("request", listener),
    stop() {
      isStopped = true;
      cancel();
    },
  };
}

interface Pair {
  readonly cert: Buffer;
  readonly key: Buffer;
}

/** Bounded, because the path may be a device that never ends. */
async function readPem(path: string): Promise<Buffer> {
  const bytes = await buffer(createReadStream(path, { end: limits.configFileBytesMax }));
  if (bytes.length <= limits.configFileBytesMax) return bytes;
  throw new Error(`${path} is larger than the limit of ${limits.configFileBytesMax / 1_024} KiB`);
}

async function readPair(files: TlsFiles): Promise<Pair> {
  try {
    const [cert, key] = await Promise.all([readPem(files.certificate), readPem(files.key)]);
    createSecureContext({ cert, key });
    return { cert, key };
  } catch (cause) {
    const reason = cause instanceof Error ? cause.message : String(cause);
    throw new BlanketError(
      "CONFIG_INVALID",
      `cannot use the certificate ${files.certificate} with the key ${files.key} (${reason}); give a matching pair of PEM files.`,
      { ...files },
      cause,
    );
  }
}
