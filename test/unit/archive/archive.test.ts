/**
 * Goal: what is packed comes out the same, equal files make equal archives, and no archive, however
 * it was made, puts anything outside of its directory.
 * Method: archives of our own, those of the system's tar, and hostile ones made of single headers,
 * unpacked into a temporary directory.
 */
import { execFileSync } from "node:child_process";
import {
  existsSync,
  lstatSync,
  readdirSync,
  readFileSync,
  readlinkSync,
  mkdirSync,
  writeFileSync,
} from "node:fs";
import { join } from "node:path";
import { gzipSync } from "node:zlib";

import { describe, expect, it } from "vitest";

import type { ArchiveEntry } from "../../../src/archive/entry.ts";
import { packArchive } from "../../../src/archive/pack.ts";
import { tarHeader } from "../../../src/archive/tar-header.ts";
import { unpackArchive } from "../../../src/archive/unpack.ts";
import { eventually } from "../../support/eventually.ts";
import { needs } from "../../support/needs.ts";
import { tempDirectory } from "../../support/temp-directory.ts";

type File = Extract<ArchiveEntry, { kind: "file" }>;

function file(path: string, ...chunks: readonly string[]): File {
  const parts = chunks.map((chunk) => Buffer.from(chunk));
  return {
    kind: "file",
    path,
    isExecutable: path.endsWith(".sh"),
    sizeBytes: Buffer.concat(parts).length,
    async *read() {
      yield* parts;
    },
  };
}

async function* listed(entries: readonly ArchiveEntry[]): AsyncGenerator<ArchiveEntry> {
  yield* entries;
}

async function read(stream: AsyncIterable<unknown>): Promise<Buffer> {
  const parts: Uint8Array[] = [];
  for await (const part of stream) parts.push(part as Uint8Array);
  return Buffer.concat(parts);
}

const bytesOf = (entries: readonly ArchiveEntry[]) => read(packArchive(listed(entries)));

async function* bytes(content: Uint8Array): AsyncGenerator<Uint8Array> {
  for (let at = 0; at < content.length; at += 1_000) yield content.subarray(at, at + 1_000);
}

const longName = `${"d".repeat(90)}/${"é".repeat(100)}.txt`;

const entries = [
  { kind: "directory", path: "a" },
  file("a/run.sh", "echo ", "hello"),
  file("empty"),
  { kind: "link", path: "latest", target: "a/run.sh" },
  file(longName, "x".repeat(100_000), "y"),
] as const satisfies readonly ArchiveEntry[];

describe("an archive", () => {
  it("gives back files, rights, links and long names", async () => {
    const directory = join(await tempDirectory(), "out");
    const unpacked = await unpackArchive(bytes(await bytesOf(entries)), directory);
    expect(unpacked).toEqual({ files: 3, bytes: 100_011, leftOut: 0 });
    expect(readFileSync(join(directory, "latest"), "utf8")).toBe("echo hello");
    expect(readlinkSync(join(directory, "latest"))).toBe("a/run.sh");
    expect(lstatSync(join(directory, "a/run.sh")).mode & 0o100).toBe(0o100);
    expect(lstatSync(join(directory, "empty")).mode & 0o111).toBe(0);
    expect(readFileSync(join(directory, longName), "utf8")).toHaveLength(100_001);
  });

  it("is one for the system's tar, and the other way round", async () => {
    needs("tar", "gzip");
    const directory = await tempDirectory();
    writeFileSync(join(directory, "ours.tar.gz"), await bytesOf(entries));
    mkdirSync(join(directory, "a"));
    execFileSync("tar", ["-xzf", "../ours.tar.gz"], { cwd: join(directory, "a") });
    expect(readFileSync(join(directory, "a", longName), "utf8")).toHaveLength(100_001);
    execFileSync("tar", ["-czf", "../theirs.tar.gz", "."], { cwd: join(directory, "a") });
    const theirs = bytes(readFileSync(join(directory, "theirs.tar.gz")));
    expect(await unpackArchive(theirs, join(directory, "b"))).toEqual({
      files: 3,
      bytes: 100_011,
      leftOut: 0,
    });
    expect(readFileSync(join(directory, "b/latest"), "utf8")).toBe("echo hello");
  });

  it("is the same for the same files, however they are read", async () => {
    const other = [...entries.slice(0, 1), file("a/run.sh", "e", "cho hell", "o")];
    expect(await bytesOf(other)).toEqual(await bytesOf(entries.slice(0, 2)));
  });

  it("breaks off where a file can't be read to its end", async () => {
    const broken: ArchiveEntry = {
      ...file("a", "12"),
      async *read() {
        yield Buffer.from("1");
        throw new Error("it has become shorter");
      },
    };
    await expect(bytesOf([broken])).rejects.toThrow("it has become shorter");
  });

  it("tells whoever reads a file that nobody wants the rest", async () => {
    let isOpen = true;
    const endless: ArchiveEntry = {
      ...file("endless"),
      sizeBytes: Number.MAX_SAFE_INTEGER,
      async *read() {
        try {
          for (let next = 0; ; next += 1) yield Buffer.from(`${next * 7_919}\n`.repeat(99));
        } finally {
          isOpen = false;
        }
      },
    };
    for await (const chunk of packArchive(listed([endless]))) if (chunk.length > 0) break;
    expect(await eventually("the file is closed", () => !isOpen)).toBe(true);
  });

  it("that is cut off, or is none, is an error", async () => {
    const whole = await bytesOf(entries);
    const directory = await tempDirectory();
    const cut = bytes(whole.subarray(0, whole.length - 20));
    await expect(unpackArchive(cut, join(directory, "cut"))).rejects.toThrow("unexpected end");
    const none = bytes(Buffer.from("no archive"));
    await expect(unpackArchive(none, join(directory, "none"))).rejects.toThrow(
      "incorrect header check",
    );
  });
});

/** A header of another type than those that are ever written. */
function retyped(typeFlag: string, target = ""): Uint8Array {
  const header = Buffer.from(tarHeader({ kind: "link", path: "odd", target }));
  const difference = typeFlag.charCodeAt(0) - (header[156] ?? 0);
  header.write(typeFlag, 156);
  const sum = Number.parseInt(header.toString("latin1", 148, 154), 8) + difference;
  header.write(sum.toString(8).padStart(6, "0"), 148);
  return header;
}

const evil = (path: string) =>
  Buffer.concat([tarHeader(file(path, "evil")), Buffer.alloc(512, "evil")]);
const link = (path: string, target: string) => tarHeader({ kind: "link", path, target });

function hostile(...entriesOfIt: readonly Uint8Array[]): AsyncIterable<Uint8Array> {
  return bytes(gzipSync(Buffer.concat([...entriesOfIt, Buffer.alloc(1_024)])));
}

describe("a hostile archive", () => {
  it.each<readonly [string, Uint8Array]>([
    ["a path that leads out", evil("../evil")],
    ["a path that leads out from within", evil("a/../../evil")],
    ["an absolute path", evil("/tmp/blanket-evil")],
    ["a link that leads out", link("l", "../..")],
    ["an absolute link", link("l", "/etc")],
    ["a device", retyped("3")],
    ["a pipe", retyped("6")],
    ["a hard link", retyped("1", "/etc/hostname")],
  ])("with %s has that left out", async (_what, entry) => {
    const directory = join(await tempDirectory(), "sub", "out");
    const unpacked = await unpackArchive(hostile(entry, evil("good")), directory);
    expect(unpacked).toMatchObject({ files: 1, bytes: 4, leftOut: 1 });
    expect(readdirSync(directory)).toEqual(["good"]);
    expect(readdirSync(join(directory, ".."))).toEqual(["out"]);
    expect(existsSync("/tmp/blanket-evil")).toBe(false);
  });

  it("writes nothing through a link, and makes none below another", async () => {
    const directory = join(await tempDirectory(), "out");
    const links = [link("up", "."), link("up/x/y/l", "../../..")];
    const archive = hostile(link("a/b", "../c"), evil("a/b/evil"), ...links);
    expect(await unpackArchive(archive, directory)).toMatchObject({ files: 1, leftOut: 2 });
    expect(lstatSync(join(directory, "a/b")).isDirectory()).toBe(true);
    expect(readdirSync(directory).toSorted()).toEqual(["a", "up"]);
  });

  it("with a name twice leaves the first", async () => {
    const directory = join(await tempDirectory(), "out");
    const archive = hostile(evil("a"), evil("a"), evil("a/b"));
    expect(await unpackArchive(archive, directory)).toMatchObject({
      files: 1,
      bytes: 4,
      leftOut: 2,
    });
  });
});
