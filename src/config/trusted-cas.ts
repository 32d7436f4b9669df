import { existsSync, readdirSync, readFileSync } from "node:fs";

import { orUndefined } from "../core/errors.ts";

/** The first that exists counts: Debian's, Red Hat's, SUSE's, and that of macOS and BSD. */
const bundles = [
  "/etc/ssl/certs/ca-certificates.crt",
  "/etc/pki/ca-trust/extracted/pem/tls-ca-bundle.pem",
  "/etc/ssl/ca-bundle.pem",
  "/etc/ssl/cert.pem",
];

let original: ReadonlyMap<string, string> | undefined;
let applied = "";

/**
 * Adds the machine's current CAs to the defaults of the process. `--use-system-ca` would read them
 * only once, look only where its build says, and trust any certificate that lies there.
 */
export function trustMachineCas(environment: NodeJS.ProcessEnv): void {
  const { X509Certificate } = process.getBuiltinModule("node:crypto");
  const own = (original ??= certificatesIn(nodeCas()));
  const added = [...certificatesIn(machineCas(environment))].filter(([key]) => !own.has(key));
  if (added.join() === applied) return;
  // One damaged certificate would fail the whole list.
  const intact = added.flatMap(([, pem]) =>
    orUndefined(() => new X509Certificate(pem)) ? pem : [],
  );
  process.getBuiltinModule("node:tls").setDefaultCACertificates([...own.values(), ...intact]);
  applied = added.join();
}

function nodeCas(): readonly string[] {
  const { getCACertificates, rootCertificates } = process.getBuiltinModule("node:tls");
  const own = getCACertificates("default");
  // Only Node.js can read the stores of macOS and Windows. A build that uses OpenSSL's store lists
  // no defaults.
  const hasStore =
    ["darwin", "win32"].includes(process.platform) || !own.includes(rootCertificates[0] ?? "");
  return hasStore ? [...own, ...getCACertificates("system")] : own;
}

/** As in curl, each variable replaces its default, and a directory needs `openssl rehash`. */
function machineCas({ SSL_CERT_FILE: file, SSL_CERT_DIR: list }: NodeJS.ProcessEnv): string[] {
  const hashed = (list || "/etc/ssl/certs").split(":").flatMap((directory) => {
    const names = orUndefined(() => readdirSync(directory)) ?? [];
    return names.filter((name) => /^[\da-f]{8}\.\d+$/.test(name)).map((n) => `${directory}/${n}`);
  });
  const paths = [file || (bundles.find(existsSync) ?? ""), ...hashed];
  return paths.map((path) => orUndefined(() => readFileSync(path, "utf8")) ?? "");
}

/** Keyed without line breaks, because the sources overlap and parsing is the slow part. */
function certificatesIn(texts: readonly string[]): ReadonlyMap<string, string> {
  const all = texts.join("\n").match(/-----BEGIN CERTIFICATE-----[^-]+-----END CERTIFICATE-----/g);
  return new Map(all?.map((pem) => [pem.replaceAll(/\r?\n/g, ""), pem]));
}
