/**
 * `npm run release [-- --arch x64 | --client] [--out DIR]` writes the archives, the client package
 * and their checksums. `--tree DIR` only writes an archive's contents to a new directory. Both use
 * the existing dist/.
 */
import { createHash } from "node:crypto";
import { existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { basename, join, resolve } from "node:path";
import { parseArgs } from "node:util";

import { version } from "../../src/core/version.ts";
import { writeArchive } from "./archive.ts";
import { clientPackage, writeClientTree } from "./client.ts";
import { writeTree } from "./tree.ts";

const architectures = ["arm64", "x64"];
/** An archive is copied to every machine, often over a slow link or to a shared file system. */
const archiveBytesMax = 62_000_000;
const clientBytesMax = 3_000_000;

try {
  await main();
} catch (error) {
  console.error(`release: ${(error as Error).message}`);
  process.exitCode = 1;
}

async function main(): Promise<void> {
  const text = { type: "string" } as const;
  const options = { arch: text, tree: text, out: text, client: { type: "boolean" } } as const;
  const { arch, tree, out, client } = parseArgs({ options }).values;
  if (arch !== undefined && !architectures.includes(arch)) {
    throw new Error(`unknown architecture ${arch}; use ${architectures.join(" or ")}.`);
  }
  const root = resolve(import.meta.dirname, "../..");
  const target = resolve(tree ?? out ?? join(root, "release"));
  // The other modules use paths relative to the checkout, as the archive does.
  process.chdir(root);
  if (!existsSync("dist/web/index.html")) throw new Error("not built yet; run `npm run build`.");
  if (tree !== undefined) await writeTree(target, arch ?? process.arch);
  else if (arch !== undefined) await writeRelease(target, [arch]);
  else await writeRelease(target, client ? [] : architectures);
}

/** The client package is the same for all architectures, and is always written. */
async function writeRelease(directory: string, wanted: readonly string[]): Promise<void> {
  mkdirSync(directory, { recursive: true });
  const work = mkdtempSync(join(tmpdir(), "blanket-release-"));

  /** Returns the archive's line of checksums. */
  function pack(tree: string, name: string, bytesMax: number): string {
    const archive = join(directory, name);
    console.log(`${archive}: ${writeArchive(tree, archive, bytesMax)}`);
    return `${createHash("sha256").update(readFileSync(archive)).digest("hex")}  ${name}\n`;
  }

  try {
    const sumsFile = join(directory, "SHA256SUMS");
    const earlier = existsSync(sumsFile) ? readFileSync(sumsFile, "utf8").split("\n") : [];
    let sums = "";
    for (const arch of architectures) {
      const tree = join(work, `blanket-${version}-linux-${arch}`);
      const name = `${basename(tree)}.tar.gz`;
      if (wanted.includes(arch)) {
        await writeTree(tree, arch);
        sums += pack(tree, name, archiveBytesMax);
        continue;
      }
      // Only this version's line, because the Containerfile needs one for each architecture.
      const line = earlier.find((each) => each.endsWith(`  ${name}`));
      if (line !== undefined && existsSync(join(directory, name))) sums += `${line}\n`;
    }
    // npm expects this name at the top of a package.
    const client = join(work, "package");
    await writeClientTree(client);
    writeFileSync(sumsFile, sums + pack(client, clientPackage, clientBytesMax));
  } finally {
    rmSync(work, { recursive: true, force: true });
  }
}
