/**
 * Installs Blanket as its users do: with the system's Node.js and npm, outside the checkout, under
 * a path with a space and a non-ASCII letter, and not as root. A local registry serves the
 * checkout's packages, so no network is needed.
 */
import { execFile, execFileSync } from "node:child_process";
import { cpSync, mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync } from "node:fs";
import { symlinkSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { promisify } from "node:util";

import { expect, onTestFinished } from "vitest";

import { checkout, runTool } from "./fault-tree.ts";
import { startTestNode } from "./node.ts";
import { startRegistry } from "./registry.ts";

const locks = ["package-lock.json", "runtime/package-lock.json"];
const files = [".gitignore", ".npmrc", "LICENSE", "README.md", "package.json", "tsconfig.json"];
const folders = ["bin", "docs", "monitoring", "runtime", "scripts", "src", "task-types"];

const isRoot = process.getuid() === 0;
const nobody = "65534";
const asUser = isRoot ? ["setpriv", "--reuid", nobody, "--regid", nobody, "--clear-groups"] : [];
const systemPath = process.env["PATH"]
  .split(":")
  .filter((directory) => !directory.includes("node_modules"))
  .join(":");

export async function createInstallSite() {
  const top = mkdtempSync(join(tmpdir(), "blanket-install-"));
  const home = join(top, "José María");
  const repository = join(top, "repository");
  const registry = await startRegistry(checkout);
  const variables = [
    `PATH=${systemPath}`,
    `HOME=${home}`,
    "BLANKET_LISTEN=127.0.0.1:0",
    "BLANKET_CONFIG=/dev/null",
    `npm_config_registry=${registry.url}`,
    "npm_config_audit=false",
    "npm_config_update_notifier=false",
  ];
  const user = [...asUser, "env", "-i", ...variables];

  function directory(name) {
    mkdirSync(join(home, name), { recursive: true });
    if (isRoot) execFileSync("chown", [`${nobody}:${nobody}`, top, home, join(home, name)]);
    return join(home, name);
  }

  /** Runs a command as the user, and returns its stdout. Rejects if it fails. */
  async function run(cwd, ...command) {
    const [program, ...args] = [...user, ...command];
    return (await promisify(execFile)(program, args, { cwd })).stdout.trim();
  }

  directory(".");
  copySources(repository);
  if (isRoot) execFileSync("chown", ["-R", `${nobody}:${nobody}`, repository]);
  await run(repository, "git", "init", "-q");
  await run(repository, "git", "add", ".");
  await run(repository, "git", "-c", "user.name=a", "-c", "user.email=a@b", "commit", "-qm", "all");

  return {
    home,
    repository,
    directory,
    run,
    async pack() {
      borrowPackages(repository);
      const trust = ["GIT_CONFIG_COUNT=1", "GIT_CONFIG_KEY_0=safe.directory"];
      const command = [...trust, "GIT_CONFIG_VALUE_0=*", "npm", "pack", "--pack-destination", top];
      expect(await runTool(repository, "env", command)).toMatchObject({ code: 0 });
      return join(
        top,
        readdirSync(top).find((name) => name.endsWith(".tgz")),
      );
    },
    /** Returns the path of the `blanket` command. */
    async installGlobally(name, source, ...flags) {
      const prefix = directory(name);
      await run(home, "npm", "install", "--global", "--prefix", prefix, ...flags, source);
      return join(prefix, "bin/blanket");
    },
    /** Returns the directory of a new project that depends on Blanket. */
    async installInProject(name, source) {
      const project = directory(name);
      const scripts = "scripts.which=node -p process.execPath";
      await run(project, "sh", "-c", "echo {} > package.json");
      await run(project, "npm", "pkg", "set", "type=module", scripts);
      await run(project, "npm", "install", source);
      return project;
    },
    /** Starts a node, checks that it runs a task that calls `blanket`, and returns it. */
    async expectToRunTask(program) {
      const dataDirectory = directory(`data-${crypto.randomUUID()}`);
      const options = { program: [...user, program], dataDirectory, readyWithinMs: 120_000 };
      const node = await startTestNode(options);
      onTestFinished(() => node.dispose());
      const task = ["--", "blanket progress 50 && id -u"];
      const printed = await run(home, program, "run", "-u", node.url, "--follow", ...task);
      expect(printed.split("\n").at(-1)).toBe(isRoot ? nobody : String(process.getuid()));
      return node;
    },
    async expectOwnNode(project) {
      const own = await run(project, "node", "-p", "process.execPath");
      expect(await run(project, "npm", "run", "-s", "which")).toBe(own);
      expect(readdirSync(join(project, "node_modules/.bin"))).not.toContain("node");
    },
    remove() {
      registry.stop();
      rmSync(top, { recursive: true, force: true });
    },
  };
}

function copySources(repository) {
  for (const part of [...files, ...folders]) {
    cpSync(join(checkout, part), join(repository, part), { recursive: true });
  }
  // The local registry repacks each package, which changes its checksum.
  for (const lock of locks) {
    const text = readFileSync(join(checkout, lock), "utf8");
    writeFileSync(join(repository, lock), text.replaceAll(/^ *"integrity": .*,\n/gm, ""));
  }
}

/** Faster than `npm ci`. A bundled package must be a real directory. */
function borrowPackages(repository) {
  const { bundleDependencies } = JSON.parse(readFileSync(join(checkout, "package.json"), "utf8"));
  mkdirSync(join(repository, "node_modules"));
  for (const name of readdirSync(join(checkout, "node_modules"))) {
    const [from, to] = [checkout, repository].map((root) => join(root, "node_modules", name));
    if (name === ".bin" || bundleDependencies.includes(name)) {
      cpSync(from, to, { recursive: true, verbatimSymlinks: true });
    } else if (!name.startsWith(".")) symlinkSync(from, to);
  }
}
