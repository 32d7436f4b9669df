// Whether this machine and this installation can run a node. The client package cannot.

import { existsSync } from "node:fs";
import { join } from "node:path";

import { ownDirectory } from "../../config/installed.ts";
import { BlanketError } from "../../core/errors.ts";
import { version } from "../../core/version.ts";

const systemNames: Readonly<Record<string, string>> = { darwin: "macOS", win32: "Windows" };

const toUseOne = "To use a cluster, run `blanket login`; see docs/install.md#on-a-laptop.";

/** The keeper depends on /proc and on prctl(2). @throws COMMAND_INVALID */
export function assertLinux(): void {
  const { platform } = process;
  if (platform === "linux") return;
  throw new BlanketError(
    "COMMAND_INVALID",
    `a node runs only on Linux, and this is ${systemNames[platform] ?? platform}; install one on a Linux machine with \`blanket add --new HOST --archive FILE\`. ${toUseOne}`,
  );
}

/** @throws COMMAND_INVALID in the client package */
export function assertHasNode(command: string, directory = ownDirectory): void {
  if (["dist/node", "src/node"].some((path) => existsSync(join(directory, path)))) return;
  assertLinux();
  throw new BlanketError(
    "COMMAND_INVALID",
    `\`blanket ${command}\` needs the node, and this is only the client package; install blanket-${version}-linux-${process.arch}.tar.gz. ${toUseOne}`,
  );
}
