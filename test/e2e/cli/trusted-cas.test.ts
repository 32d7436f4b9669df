/**
 * Goal: the CLI trusts the CAs of its machine. Method: real TLS servers on loopback.
 * @module-tag smoke
 */
import { execFile, execFileSync } from "node:child_process";
import { once } from "node:events";
import { mkdirSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { createServer } from "node:https";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { getCACertificates } from "node:tls";
import { promisify } from "node:util";

import { afterAll, beforeAll, expect, test } from "vitest";

import { createClient } from "../../../src/client/client.ts";
import { makeCertificate } from "../../support/certificate.ts";
import { launcher } from "../../support/cli.ts";
import { needs } from "../../support/needs.ts";

needs("openssl");

let [top, node, proxy] = [];

async function startServer(name: string) {
  const directory = join(top, name);
  mkdirSync(directory);
  const { certificate: file, key, pem } = makeCertificate(directory);
  const server = createServer({ cert: pem, key: readFileSync(key) }, (_request, reply) =>
    reply.end("hello"),
  );
  await once(server.listen(0, "127.0.0.1"), "listening");
  return { url: `https://127.0.0.1:${server.address().port}`, directory, file, pem, server };
}

beforeAll(async () => {
  top = mkdtempSync(join(tmpdir(), "blanket-trust-"));
  node = await startServer("node");
  proxy = await startServer("proxy");
});
afterAll(() => {
  for (const { server } of [node, proxy]) server.close();
  rmSync(top, { recursive: true });
});

/** The servers are no nodes, so any answer from one proves the handshake. */
const reached = "is not a Blanket node";

async function ps(words: readonly string[], variables = {}, prefix: readonly string[] = []) {
  const [program, ...rest] = [...prefix, launcher, "ps", ...words];
  const env = { PATH: process.env.PATH, HOME: top, BLANKET_CONFIG: "/dev/null", ...variables };
  return promisify(execFile)(program, rest, { env, cwd: top }).catch(({ stderr }) => stderr);
}

test("SSL_CERT_FILE and NODE_EXTRA_CA_CERTS add up, and --ca replaces both", async () => {
  const both = { SSL_CERT_FILE: node.file, NODE_EXTRA_CA_CERTS: proxy.file };
  expect(await ps(["-u", node.url], both)).toContain(reached);
  expect(await ps(["-u", proxy.url], both)).toContain(reached);
  expect(await ps(["-u", node.url, "--ca", proxy.file], both)).toContain("--ca");
});

test("SSL_CERT_DIR is a list, in which only hashed names count", async () => {
  const variables = { SSL_CERT_DIR: `${top}/absent:${node.directory}` };
  expect(await ps(["-u", `${node.url},${proxy.url}`], variables)).toContain("--ca");
  const hash = String(execFileSync("openssl", ["x509", "-hash", "-noout", "-in", node.file]));
  symlinkSync(node.file, join(node.directory, `${hash.trim()}.0`));
  expect(await ps(["-u", node.url], variables)).toContain(reached);
});

test("an https:// proxy is checked against the machine's CAs", async () => {
  // Only the proxy looks at this name.
  const words = ["-u", "rabbit.invalid"];
  const variables = { http_proxy: proxy.url };
  expect(await ps(words, variables)).toContain("SSL_CERT_FILE");
  expect(await ps(words, { ...variables, SSL_CERT_FILE: proxy.file })).toContain(reached);
});

test
  .runIf(process.getuid?.() === 0)
  .each([
    "/etc/ssl/certs/ca-certificates.crt",
    "/etc/pki/ca-trust/extracted/pem/tls-ca-bundle.pem",
  ])("the machine's CAs may be in %s, beside a damaged one", async (bundle) => {
  needs("unshare");
  const damaged = "-----BEGIN CERTIFICATE-----\nAAAA\n-----END CERTIFICATE-----\n";
  writeFileSync(join(top, "bundle"), damaged + node.pem);
  const script = `mount -t tmpfs none /etc && install -D bundle ${bundle} && exec "$@"`;
  const prefix = ["unshare", "--mount", "sh", "-c", script, "sh"];
  expect(await ps(["-u", node.url], {}, prefix)).toContain(reached);
});

test("the client as a library leaves its program's CAs alone", async () => {
  const before = getCACertificates();
  const client = createClient({ url: node.url, environment: { SSL_CERT_FILE: node.file } });
  await expect(client.task("0e4f61d2")).rejects.toMatchObject({ code: "NODE_UNREACHABLE" });
  client.close();
  expect(getCACertificates()).toEqual(before);
});
