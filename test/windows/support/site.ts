/**
 * A Windows laptop with both client packages, a node on `otter`, and the bare machine `badger`.
 */
import { execFileSync, spawn } from "node:child_process";
import { cpSync, globSync, mkdirSync, mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { basename, dirname, join } from "node:path";

import { afterAll, beforeAll } from "vitest";

import { launcher } from "../../support/cli.ts";
import { eventually } from "../../support/eventually.ts";
import { checkout } from "../../support/fault-tree.ts";
import { startHostNetwork } from "../../support/hosts/network.ts";
import { startSshd } from "../../support/hosts/ssh-hosts.ts";
import { needs, needsNamespaces, skipUnless } from "../../support/needs.ts";
import { buildClientPackage } from "../../support/release.ts";
import { testTool } from "../../support/test-tools.ts";
import { programs, startWindows, type Windows } from "./wine.ts";

export interface Site extends Windows {
  /** That of the node on otter, which needs the token in `C:\token.txt`. */
  readonly url: string;
}

/** A line for cmd.exe. The program has the space in its path that most on Windows have. */
export const useSsh = String.raw`set BLANKET_SSH=node "C:\my tools\ssh-relay.cjs"`;

export function useSite(): () => Site {
  needsNamespaces();
  skipUnless(process.arch === "x64", "needs an x64 machine, for Wine");
  // A call needs the same version of Python on the node as in Wine.
  needs("ssh", "debootstrap", "micromamba", "python3.14");
  let directory: string;
  let network: Awaited<ReturnType<typeof startHostNetwork<["laptop", "otter", "badger"]>>>;
  let site: Site;

  beforeAll(async () => {
    directory = mkdtempSync(join(tmpdir(), "blanket-windows-"));
    network = await startHostNetwork(["laptop", "otter", "badger"]);
    const [laptop, otter, badger] = network.hosts;
    const ssh = await startSshd(directory, [otter, badger]);
    const node = [launcher, "node", "--data", "data", "--http", "0.0.0.0:8773", "--slots", "4"];
    spawn("nsenter", [...otter.enter, ...node], { cwd: directory, stdio: "ignore" });

    mkdirSync(join(directory, "pc"));
    const windows = await startWindows(join(directory, "pc"), laptop);
    await installPackages(windows);
    const relay = windows.place("my tools/ssh-relay.cjs");
    windows.write(
      "my tools/ssh-relay.cjs",
      readFileSync(join(import.meta.dirname, basename(relay))),
    );
    spawn("nsenter", [...laptop.enter, process.execPath, relay, ...ssh], { stdio: "ignore" });

    const create = [launcher, "token", "create", "--scope", "admin", "--name", "laptop"];
    const token = await eventually("otter serves", () =>
      execFileSync("nsenter", [...otter.enter, ...create], { encoding: "utf8", stdio: "pipe" }),
    );
    windows.write("token.txt", token.replace("\n", "\r\n"));
    site = { ...windows, url: `http://${otter.address}:8773` };
  });
  afterAll(async () => {
    await network?.dispose();
    rmSync(directory, { recursive: true, force: true, maxRetries: 5 });
  });
  return () => site;
}

async function installPackages(windows: Windows): Promise<void> {
  const name = basename(await buildClientPackage(windows.place("")));
  const npm = String.raw`node ${programs}\npm\bin\npm-cli.js --offline --prefix C:\npm`;
  const installed = await windows.run("", `${npm} install --global ${name}`);
  if (installed.code !== 0) throw new Error(`npm failed: ${installed.out}${installed.err}`);

  const tools = await testTool("pytest");
  const libraries = [
    join(checkout, "clients/python/src/blanket_client"),
    ...globSync(join(tools, "lib/*/site-packages/cloudpickle/__init__.py")).map(dirname),
  ];
  for (const library of libraries)
    cpSync(library, windows.place(`site-packages/${basename(library)}`), { recursive: true });
}
