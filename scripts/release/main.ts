/**
 * `npm run release [-- --arch x64] [--out DIR]` writes the archives and their checksums.
 * `--tree DIR` only writes an archive's contents to a new directory. Both use the existing dist/.
 */
import { createHash } from "node:crypto";
import { existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { parseArgs } from "node:util";

import { version } from "../../src/core/version.ts";
import { writeArchive } from "./archive.ts";
import { writeTree } from "./tree.ts";

const architectures = ["arm64", "x64"];

try {
  await main();
} catch (error) {
  console.error(`release: ${(error as Error).message}`);
  process.exitCode = 1;
}

async function main(): Promise<void> {
  const text = { type: "string" } as const;
  const { arch, tree, out } = parseArgs({ options: { arch: text, tree: text, out: text } }).values;
  if (arch !== undefined && !architectures.includes(arch)) {
    throw new Error(`unknown architecture ${arch}; use ${architectures.join(" or ")}.`);
  }
  const root = resolve(import.meta.dirname, "../..");
  const target = resolve(tree ?? out ?? join(root, "release"));
  // The other modules use paths relative to the checkout, as the archive does.
  process.chdir(root);
  if (!existsSync("dist/web/index.html")) throw new Error("not built yet; run `npm run build`.");
  if (tree === undefined) await writeRelease(target, arch === undefined ? architectures : [arch]);
  else await writeTree(target, arch ?? process.arch);
}

async function writeRelease(directory: string, wanted: readonly string[]): Promise<void> {
  mkdirSync(directory, { recursive: true });
  const work = mkdtempSync(join(tmpdir(), "blanket-release-"));
  try {
    const sumsFile = join(directory, "SHA256SUMS");
    const earlier = existsSync(sumsFile) ? readFileSync(sumsFile, "utf8").split("\n") : [];
    let sums = "";
    for (const arch of architectures) {
      const name = `blanket-${version}-linux-${arch}`;
      const archive = join(directory, `${name}.tar.gz`);
      if (!wanted.includes(arch)) {
        // Only this version's line, because the Containerfile needs one for each architecture.
        const line = earlier.find((each) => each.endsWith(`  ${name}.tar.gz`));
        if (line !== undefined && existsSync(archive)) sums += `${line}\n`;
        continue;
      }
      await writeTree(join(work, name), arch);
      console.log(`${archive}: ${writeArchive(join(work, name), archive)}`);
      const sum = createHash("sha256").update(readFileSync(archive)).digest("hex");
      sums += `${sum}  ${name}.tar.gz\n`;
    }
    writeFileSync(sumsFile, sums);
  } finally {
    rmSync(work, { recursive: true, force: true });
  }
}
