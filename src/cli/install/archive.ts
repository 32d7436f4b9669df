// The release archive that goes to a host: one that the user names, or this installation, packed.

import { execFile, spawn } from "node:child_process";
import { once } from "node:events";
import {
  createReadStream,
  createWriteStream,
  existsSync,
  mkdtempSync,
  readFileSync,
  rmSync,
  statSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { basename, dirname, join, resolve } from "node:path";
import { pipeline } from "node:stream/promises";
import { promisify } from "node:util";
import { createGzip } from "node:zlib";

import { readTarball } from "../../archive/read-tar.ts";
import { ownDirectory as root, type Release } from "../../config/installed.ts";
import { invalidFlag } from "../flags/read-flag.ts";
import { failure } from "./request.ts";
import { isReleaseTooOld, tooOldText } from "./too-old.ts";

export interface Archive {
  readonly path: string;
  readonly sizeBytes: number;
  readonly release: Release;
  /** The name of its directory on a host, such as `0.5.0-3fa94c01b2d7`. */
  readonly version: string;
}

export interface Archives {
  /** That of the first archive, or else of this machine. */
  readonly arch: string;
  /** @throws INSTALL_FAILED if there is none for this architecture */
  find(arch: string | undefined): () => Promise<Archive>;
}

const releaseScript = join(root, "scripts/release/main.ts");
const run = promisify(execFile);

/** @throws COMMAND_INVALID */
export async function openArchives(paths: readonly string[] = []): Promise<Archives> {
  const given = await Promise.all(paths.map(readGiven));
  let own: Promise<Archive> | undefined;
  return {
    arch: given[0]?.release.arch ?? process.arch,
    find(arch) {
      const found = given.find((each) => each.release.arch === arch);
      if (found !== undefined) return async () => found;
      const isNative = process.platform === "linux" && process.arch === arch;
      const canPack = [releaseScript, join(root, "release.json")].some((path) => existsSync(path));
      // Mixing this version with a given one would leave the hosts with different versions.
      if (isNative && canPack && given.length === 0) return () => (own ??= packOwn());
      throw failure(
        `it needs an archive for ${arch}; pass --archive blanket-VERSION-linux-${arch}.tar.gz, which \`npm run release\` builds in a checkout.`,
      );
    },
  };
}

async function readGiven(path: string): Promise<Archive> {
  const archive = await readArchive(resolve(path)).catch(() => {
    const problem = existsSync(path)
      ? "it is damaged, or is no release of Blanket"
      : "there is no such file";
    throw invalidFlag("--archive", path, `${problem}; \`npm run release\` builds one`);
  });
  if (!isReleaseTooOld(archive.release)) return archive;
  throw invalidFlag("--archive", path, `${archive.version} is ${tooOldText}; use a newer release`);
}

/** Reads to the end, so that a damaged archive is refused before any host gets it. */
async function readArchive(path: string): Promise<Archive> {
  const pieces: Uint8Array[] = [];
  for await (const entry of readTarball(createReadStream(path))) {
    if (entry.kind !== "file" || !/^[^/]+\/release\.json$/.test(entry.name)) continue;
    for await (const { bytes } of entry.pieces) pieces.push(Buffer.from(bytes));
  }
  return archiveOf(path, Buffer.concat(pieces).toString());
}

function archiveOf(path: string, text: string): Archive {
  const release = JSON.parse(text) as Release;
  const version = `${release.version}-${release.build}`;
  if (!/^\d[\w.+-]*$/.test(version)) throw new Error(`${version} is not a version`);
  return { path, sizeBytes: statSync(path).size, release, version };
}

async function packOwn(): Promise<Archive> {
  const directory = mkdtempSync(join(tmpdir(), "blanket-archive-"));
  process.once("exit", () => rmSync(directory, { recursive: true, force: true }));
  const isCheckout = existsSync(releaseScript);
  const [tree, path] = [
    isCheckout ? join(directory, "blanket") : root,
    join(directory, "own.tar.gz"),
  ];
  try {
    if (isCheckout) await run(process.execPath, [releaseScript, "--tree", tree], { cwd: root });
    const tar = spawn("tar", ["-cf", "-", "-C", dirname(tree), basename(tree)], {
      stdio: ["ignore", "pipe", "inherit"],
    });
    const packed = pipeline(tar.stdout, createGzip({ level: 1 }), createWriteStream(path));
    const [[code]] = await Promise.all([once(tar, "close"), packed]);
    if (code !== 0) throw new Error("tar failed");
    return archiveOf(path, readFileSync(join(tree, "release.json"), "utf8"));
  } catch (error) {
    throw failure(
      `cannot pack this installation in ${tmpdir()}: ${(error as Error).message}`,
      error,
    );
  }
}
