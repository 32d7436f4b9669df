/**
 * Goal: `doctor` finds the files through which a user could take over a node or read its secret.
 * Method: a sound layout in a temporary directory, with one mistake in each case.
 */
import {
  chmodSync,
  chownSync,
  mkdirSync,
  mkdtempSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { join, relative } from "node:path";

import { expect, onTestFinished, test } from "vitest";

import { formatJoinToken } from "../../../src/contract/config/join-token.ts";
import { findMachineRisks } from "../../../src/node/local/machine-risks.ts";
import { sha256 } from "../../../src/node/sha256.ts";
import { needsRoot } from "../../support/needs.ts";

const secret = "ab".repeat(32);

function joinKey(hex: string): string {
  const token = { secret: Buffer.from(hex, "hex"), addresses: ["/ip4/192.0.2.7/tcp/8774"] };
  return `join = ["${formatJoinToken(sha256, token)}"]\n`;
}

test.for<[string, (at: (name: string) => string) => void, ...string[]]>([
  ["no mistake", () => {}],
  ["a sticky parent", (at) => chmodSync(at("lib"), 0o1777)],
  ["a revoked token", (at) => writeFileSync(at("config"), joinKey("cd".repeat(32)))],
  ["a mail channel", (at) => writeFileSync(at("config"), '[channels.a]\nhost = "a"')],
  ...['[channels.a]\npassword = "a"', 'channels.a.url = "a"', 'proxy = "http://a:b@c"'].map(
    (text) => [text, (at) => writeFileSync(at("config"), text), "password-readable config"],
  ),
  ["a link to itself", (at) => symlinkSync("loop", at("types/loop"))],
  ["a user's parent", (at) => chownSync(at("lib"), 1_000, 0), "writable lib"],
  ["a user's PATH", (at) => chownSync(at("bin"), 1_000, 0), "writable bin"],
  ["a group's config", (at) => chmodSync(at("config"), 0o664), "writable config"],
  ["a user's type", (at) => chownSync(at("types/a.toml"), 1_000, 0), "writable types/a.toml"],
  ["a sticky type directory", (at) => chmodSync(at("types"), 0o1777), "writable types"],
  ["a link to nothing", (at) => symlinkSync("../tmp/b", at("types/b.toml")), "writable tmp"],
  ["an open secret file", (at) => chmodSync(at("secret"), 0o644), "secret-readable secret"],
  [
    "a token in the config",
    (at) => writeFileSync(at("config"), joinKey(secret)),
    "secret-readable config",
  ],
])("with %s", ([, change, ...expected]) => {
  needsRoot();
  const root = mkdtempSync(join(tmpdir(), "blanket-risks-"));
  onTestFinished(() => rmSync(root, { recursive: true }));
  const at = (name: string): string => join(root, name);
  for (const name of ["lib/data", "types", "tmp", "bin"])
    mkdirSync(at(name), { recursive: true, mode: 0o755 });
  chmodSync(root, 0o755);
  chmodSync(at("tmp"), 0o1777);
  writeFileSync(at("types/a.toml"), "", { mode: 0o644 });
  writeFileSync(at("config"), 'secret_file = "secret"\n', { mode: 0o644 });
  writeFileSync(at("secret"), secret, { mode: 0o600 });
  change(at);

  const paths = {
    configFile: at("config"),
    dataDirectory: at("lib/data"),
    typeDirectories: [at("types")],
    applyDirectory: undefined,
  };
  const found = findMachineRisks(paths, { flags: {}, environment: { PATH: at("bin") } }, [secret])
    // The checkout, which is the installation, may belong to anyone.
    .filter(({ subject }) => subject.startsWith(root))
    .map(({ kind, subject }) => `${kind} ${relative(root, subject)}`);
  expect(found).toEqual(expected);
});
