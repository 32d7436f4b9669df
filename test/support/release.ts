/** Builds release archives from this checkout's dist/, and uses them as a user who is not root. */
import { execFile } from "node:child_process";
import { chmodSync, mkdirSync, readdirSync, symlinkSync } from "node:fs";
import { join } from "node:path";
import { promisify } from "node:util";

import { onTestFinished } from "vitest";

import { version } from "../../src/core/version.ts";
import { checkout } from "./fault-tree.ts";
import { startTestNode, type TestNode } from "./node.ts";
import { tempDirectory } from "./temp-directory.ts";

const exec = promisify(execFile);

const isRoot = process.getuid?.() === 0;
export const userId = isRoot ? "65534" : String(process.getuid?.());

/** Returns the path of the archive, which is in `out` beside SHA256SUMS. */
export async function buildArchive(out: string, arch: string = process.arch): Promise<string> {
  const script = join(checkout, "scripts/release/main.ts");
  await exec(process.execPath, [script, "--arch", arch, "--out", out]);
  return join(out, `blanket-${version}-linux-${arch}.tar.gz`);
}

/** Only the client package, which takes a tenth of the time. Returns its path in `out`. */
export async function buildClientPackage(out: string): Promise<string> {
  await exec(process.execPath, [
    join(checkout, "scripts/release/main.ts"),
    "--client",
    "--out",
    out,
  ]);
  return join(out, `blanket-cli-${version}.tgz`);
}

export interface Unpacked {
  /** Its path has a space. If the tests run as root, the user cannot write to it. */
  readonly tree: string;
  readonly home: string;
  /** Runs a command as the user, and returns its trimmed stdout. Rejects if it fails. */
  run(...command: readonly string[]): Promise<string>;
  startNode(name: string, ...args: readonly string[]): Promise<TestNode>;
}

/** The user's PATH has `blanket` and the system's programs, without Node.js and npm. */
export async function unpack(archive: string): Promise<Unpacked> {
  const top = await tempDirectory();
  const [programs, home, bin] = [join(top, "my programs"), join(top, "home"), join(top, "bin")];
  for (const directory of [programs, home, bin]) mkdirSync(directory);
  chmodSync(top, 0o755);
  chmodSync(home, 0o777);
  await exec("tar", ["-xzf", archive, "-C", programs]);
  const tree = join(programs, ...readdirSync(programs));
  for (const name of readdirSync("/usr/bin")) {
    if (!/^(?:node|nodejs|npm|npx|blanket)$/.test(name)) {
      symlinkSync(join("/usr/bin", name), join(bin, name));
    }
  }
  symlinkSync(join(tree, "bin/blanket"), join(bin, "blanket"));

  const asUser = isRoot ? ["setpriv", "--reuid", userId, "--regid", userId, "--clear-groups"] : [];
  const settings = ["BLANKET_LISTEN=127.0.0.1:0", "BLANKET_CONFIG=/dev/null"];
  const user = [...asUser, "env", "-i", `PATH=${bin}`, `HOME=${home}`, ...settings];
  return {
    tree,
    home,
    async run(...command) {
      const [program = "", ...args] = [...user, ...command];
      return (await exec(program, args, { cwd: home })).stdout.trim();
    },
    async startNode(name, ...args) {
      const node = await startTestNode({
        program: [...user, "blanket"],
        args: ["--name", name, ...args],
        cwd: home,
        dataDirectory: join(home, name),
        readyWithinMs: 180_000,
      });
      onTestFinished(() => node.dispose());
      return node;
    },
  };
}
