/** The packages in the lock file, and their binaries for an architecture. */
import { execFileSync } from "node:child_process";
import { createHash } from "node:crypto";
import { existsSync, mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";

import { type Files, listFiles, pathsIn } from "./files.ts";

interface Locked {
  /** Set if the package is installed under an alias. */
  readonly name?: string;
  readonly version: string;
  readonly integrity?: string;
  readonly license?: string;
  readonly link?: boolean;
  readonly dev?: boolean;
  readonly cpu?: string | readonly string[];
  readonly hasInstallScript?: boolean;
}

export interface Package extends Locked {
  readonly name: string;
  readonly path: string;
}

function lockedPackages(): readonly Package[] {
  const lock = JSON.parse(readFileSync("package-lock.json", "utf8")) as {
    readonly packages: Readonly<Record<string, Locked>>;
  };
  return Object.entries(lock.packages)
    .filter(([path, { link }]) => path.startsWith("node_modules/") && link !== true)
    .map(([path, locked]) => ({ name: path.replace(/.*node_modules\//, ""), ...locked, path }));
}

/** Without those that only hold another package's binary for one platform. */
export function productionPackages(): readonly Package[] {
  return lockedPackages().filter(({ dev, cpu }) => dev !== true && cpu === undefined);
}

/** These find their addon by their own path, so they cannot be bundled. */
export function nativePackages(): readonly Package[] {
  return productionPackages().filter(({ hasInstallScript }) => hasInstallScript === true);
}

/** Node.js and the addons. The Node.js needs glibc, so addons for musl are left out. */
export function binaries(arch: string): Files {
  const platform = `linux-${arch}`;
  const prebuilt = nativePackages()
    .flatMap(({ path }) => pathsIn(path))
    .filter((path) => path.includes(`/prebuilds/${platform}/`));
  const separate = lockedPackages()
    .filter(({ name, dev }) => (dev ? name === `node-${platform}` : name.endsWith(platform)))
    .flatMap((each) => (existsSync(each.path) ? readBinaries(each, each.path) : download(each)));
  return [...prebuilt.map((path) => [path, readFileSync(path)] as const), ...separate].filter(
    ([path]) => !path.includes("musl"),
  );
}

function readBinaries({ path }: Package, directory: string): Files {
  return listFiles(directory)
    .filter((file) => /^(?:bin\/node|LICENSE|package\.json|index\.js|.*\.node)$/.test(file))
    .map((file) => [join(path, file), readFileSync(join(directory, file))]);
}

function download(locked: Package): Files {
  const spec = `${locked.name}@${locked.version}`;
  const directory = mkdtempSync(join(tmpdir(), "blanket-download-"));
  try {
    const flags = ["--pack-destination", directory, "--prefer-offline", "--loglevel=error"];
    execFileSync("npm", ["pack", spec, ...flags], { stdio: ["ignore", "ignore", "inherit"] });
    const [tarball = ""] = pathsIn(directory);
    const found = `sha512-${createHash("sha512").update(readFileSync(tarball)).digest("base64")}`;
    if (found !== locked.integrity) {
      throw new Error(
        `${spec} has the hash ${found}, but package-lock.json expects ${locked.integrity}; check npm's registry setting.`,
      );
    }
    execFileSync("tar", ["-xzf", tarball, "-C", directory, "--strip-components=1"]);
    return readBinaries(locked, directory);
  } finally {
    rmSync(directory, { recursive: true, force: true });
  }
}
