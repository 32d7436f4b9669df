/**
 * Goal: a tarball from another program is unpacked whole or refused by name, and no input makes the
 * reader hang or write outside its directory.
 * Method: GNU tar and bsdtar pack a tree in each of their formats; seeded mutations of the results.
 */
import { execFileSync, spawnSync } from "node:child_process";
import {
  lstatSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readlinkSync,
  rmSync,
  statSync,
  writeFileSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { join, posix } from "node:path";
import { Readable } from "node:stream";
import { buffer } from "node:stream/consumers";
import { gzipSync } from "node:zlib";

import * as fc from "fast-check";
import { afterAll, beforeAll, describe, expect, it } from "vitest";

import { bytesOf, nameOf } from "../../../src/archive/name-bytes.ts";
import { createOmissionList } from "../../../src/archive/omissions.ts";
import { packArchive } from "../../../src/archive/pack.ts";
import { tarHeader } from "../../../src/archive/tar-header.ts";
import { unpackArchive } from "../../../src/archive/unpack.ts";
import { limits } from "../../../src/core/limits.ts";
import { needs } from "../../support/needs.ts";
import { resealed, treeOf } from "../../support/tarballs.ts";

needs("bash", "tar");

const makeTrees = String.raw`
mkdir plain && cd plain
mkdir empty sub && echo one > a && ln a sub/hard && ln -s ../a sub/link && ln sub/link sub/link2
echo 'echo hi' > run.sh && chmod +x run.sh && echo latin > $'caf\xe9' && ln $'caf\xe9' $'sub/\xff'
split=$(printf 'd%.0s' {1..80}) && mkdir $split && echo split > $split/$split
for i in {1..30}; do echo $i | dd of=holes bs=1 seek=$((i * 8192)) conv=notrunc status=none; done
truncate -s 260000 holes && truncate -s 10000 hole && ln holes sub/holes
cd .. && cp -a plain long && cd long
name=$(printf 'é%.0s' {1..110}) && mkdir $name && echo long > $name/$name
ln -s $name/$name far && ln $name/$name $name/hard && cp --sparse=always holes $name/holes
`;

let root = "";
let made = 0;
const newPath = () => join(root, `out-${(made += 1)}`);
/** In the C locale, bsdtar cannot convert the names for a pax header. */
const env = { ...process.env, LC_ALL: "C.UTF-8" };
const shell = (script: string) =>
  execFileSync("bash", ["-ec", script], { cwd: root, env, stdio: "pipe", maxBuffer: 2 ** 24 });
const unpack = (tar: Buffer, directory = newPath()) =>
  unpackArchive(Readable.from([gzipSync(tar, { level: 1 })]), directory, { isStrict: true });

beforeAll(() => {
  root = mkdtempSync(join(tmpdir(), "blanket-tarballs-"));
  shell(makeTrees);
});
afterAll(() => rmSync(root, { recursive: true }));

const packers = [
  ["tar --format=gnu --sparse", "long"],
  ["tar --format=oldgnu --sparse", "long"],
  ["tar --format=gnu --incremental", "long"],
  ["tar --format=pax --sparse --sparse-version=0.0", "long"],
  ["tar --format=pax --sparse --sparse-version=0.1", "long"],
  ["tar --format=pax --sparse --sparse-version=1.0 --pax-option=comment=global", "long"],
  ["tar --format=ustar", "plain"],
  ["bsdtar --format=pax", "long"],
  ["bsdtar --format=paxr", "long"],
  ["bsdtar --format=gnutar", "long"],
  ["bsdtar --format=ustar", "plain"],
] as const;

for (const [packer, tree] of packers) {
  it(`unpacks everything from ${packer}`, async () => {
    needs(packer.split(" ")[0] ?? "");
    const directory = newPath();
    await unpack(shell(`${packer} -cf - -C ${tree} .`), directory);
    expect(treeOf(directory)).toEqual(treeOf(join(root, tree)));
  });
}

it("keeps a sparse file of 9 GiB sparse", async () => {
  shell("mkdir big && truncate -s 9G big/disk && echo end >> big/disk");
  const directory = newPath();
  await unpack(shell("tar --format=gnu --sparse -cf - -C big ."), directory);
  const { size, blocks } = statSync(join(directory, "disk"));
  expect([size, blocks < 1_000]).toEqual([9 * 2 ** 30 + 4, true]);
  expect(shell(`tail -c 4 ${directory}/disk`).toString()).toBe("end\n");
});

function entry(path: string, typeFlag: string, content = "", target = ""): Buffer {
  const header = Buffer.from(tarHeader({ kind: "link", path, target }));
  header.write(content.length.toString(8).padStart(11, "0"), 124);
  header.write(typeFlag, 156);
  const blocks = Buffer.alloc(Math.ceil(content.length / 512) * 512);
  blocks.write(content);
  return Buffer.concat([resealed(header), blocks]);
}

const tarOf = (...entries: Buffer[]) => Buffer.concat([...entries, Buffer.alloc(1_024)]);
const pax = (...records: string[]) => records.map((one) => `${one.length + 4} ${one}\n`).join("");

it("reads a size in base 256, and a global header", async () => {
  const file = entry("ignored", "0", "12345");
  file.fill(0, 124, 136).fill(0x80, 124, 125).fill(5, 135, 136);
  const directory = newPath();
  await unpack(tarOf(entry("g", "g", pax("path=global")), resealed(file)), directory);
  expect(treeOf(directory)).toEqual({ global: expect.stringMatching(/^\w+ 5 /) });
});

it.each<[string, () => Buffer]>([
  ["a named pipe", () => shell("mkfifo odd && tar -cf - odd && rm odd")],
  ["a link to the outside", () => shell("ln -s /etc odd && tar -cf - odd && rm odd")],
  ["a volume label", () => shell("tar -cf - -V odd plain/a")],
  ["an unknown type", () => tarOf(entry("odd", "Z", "data"))],
  ["the rest of a file from another volume", () => tarOf(entry("odd", "M", "data"))],
  ["a hard link without its file", () => tarOf(entry("odd", "1", "", "gone"))],
  ["a second file of one name", () => tarOf(entry("odd", "0", "1"), entry("odd", "0", "2"))],
  ["a second archive", () => Buffer.concat([tarOf(), tarOf(entry("odd", "0", "1"))])],
  [
    "an unknown sparse format",
    () => tarOf(entry("x", "x", pax("GNU.sparse.major=2")), entry("odd", "0", "1")),
  ],
  [
    "a sparse map that does not match the data",
    () =>
      tarOf(
        entry("x", "x", pax("GNU.sparse.size=9", "GNU.sparse.map=0,2")),
        entry("odd", "0", "1"),
      ),
  ],
])("refuses %s by name", async (_what, tar) => {
  await expect(unpack(tar())).rejects.toMatchObject({
    code: "UPLOAD_INVALID",
    details: { path: "odd" },
  });
});

describe("our tarball with odd names and omissions", () => {
  const name = `${"n".repeat(120)}\xe9`;
  const path = nameOf(Buffer.from(name, "latin1"));
  const omitted = createOmissionList();
  for (let n = 0; n <= limits.omissionsNamedMax; n += 1) {
    omitted.add({ path: `socket-${n}`, reason: "it is a socket", isLoss: false });
  }
  omitted.add({ path, reason: "denied", isLoss: true });
  const entries = [
    { kind: "directory", path },
    { kind: "link", path: "link", target: path },
  ];
  const packed = () => packArchive(Readable.from(entries), omitted.result);
  const tree = { [name]: "directory", link: `link to ${name}` };

  for (const program of ["tar", "bsdtar"]) {
    it(`is an ordinary one for ${program}`, async () => {
      needs(program, "gzip");
      const directory = newPath();
      mkdirSync(directory);
      const input = await buffer(packed());
      const { status, stderr } = spawnSync(program, ["-xzf", "-"], { cwd: directory, input });
      expect([status, stderr.toString(), treeOf(directory)]).toEqual([0, "", tree]);
    });
  }

  it("names a loss even after many harmless omissions", async () => {
    const directory = newPath();
    const { omissions } = await unpackArchive(packed(), directory, { isStrict: true });
    expect(treeOf(directory)).toEqual(tree);
    expect(omissions).toMatchObject({ count: limits.omissionsNamedMax + 2, lost: 1 });
    expect(omissions?.named[0]?.path).toBe(String.raw`${"n".repeat(120)}\xe9`);
  });
});

it("any name survives decoding, and is well-formed text meanwhile", async () => {
  const byte = fc.oneof(fc.integer({ min: 1, max: 255 }), fc.constantFrom(0xc3, 0xa9, 0xed, 0xa0));
  await fc.assert(
    fc.property(fc.array(byte), (bytes) => {
      const name = nameOf(Buffer.from(bytes));
      expect([name.isWellFormed(), [...bytesOf(name)]]).toEqual([true, bytes]);
    }),
  );
});

it("any input ends in a result or a refusal, inside the directory", async () => {
  shell("mkdir small && truncate -s 8192 small/s && echo x >> small/s && ln small/s small/h");
  const real = ["gnu", "pax --sparse-version=0.0", "pax --sparse-version=1.0"].map((format) =>
    shell(`tar -b1 --sparse --format=${format} -cf - -C small . | head -c -1024`),
  );
  const path = fc
    .array(fc.constantFrom("a", "b", "..", ".", "", "canary"), { maxLength: 3 })
    .map((parts) => parts.join("/"));
  const content = fc.oneof(
    path,
    path.map((one) => pax(`linkpath=${one}`)),
  );
  const invented = fc
    .tuple(path, fc.constantFrom(..."0011222355SxgLKZ".split("")), content, path)
    .map(([name, type, data, target]) => entry(name, type, /[1-6]/.test(type) ? "" : data, target));
  const offset = fc.constantFrom(0, 3, 20, 100, 124, 134, 156, 157, 395, 409, 482, 493);
  const change = fc.tuple(fc.nat(), offset, fc.constantFrom(0, 0x80, 0xff, 10, 46, 47, 49, 55, 83));
  const parts = fc.array(fc.oneof({ arbitrary: invented, weight: 5 }, fc.constantFrom(...real)), {
    maxLength: 5,
  });
  await fc.assert(
    fc.property(parts, fc.array(change, { maxLength: 2 }), async (entries, changes) => {
      const tar = tarOf(...entries);
      for (const [block, at, value] of changes) {
        const header = tar.subarray((block % (tar.length / 512)) * 512);
        header[at] = value;
        if (header.includes("ustar") && header.indexOf("ustar") === 257) resealed(header);
      }
      const outer = newPath();
      mkdirSync(outer);
      writeFileSync(join(outer, "canary"), "");
      await unpackArchive(Readable.from([gzipSync(tar)]), join(outer, "in")).catch((error) =>
        expect(error.code).toBe("UPLOAD_INVALID"),
      );
      expect(readdirSync(outer).toSorted()).toEqual(["canary", "in"]);
      expect(statSync(join(outer, "canary"))).toMatchObject({ size: 0, nlink: 1 });
      expect(linkTargets(join(outer, "in")).filter((to) => !/^\/in(?:\/|$)/.test(to))).toEqual([]);
      rmSync(outer, { recursive: true });
    }),
  );
});

/** The target of each link, as if the directory were `/in`. */
function linkTargets(directory: string, as = "/in"): string[] {
  const place = (name = "") => Buffer.from(`${directory}/${name}`, "latin1");
  return readdirSync(place(), "latin1").flatMap((name) => {
    const found = lstatSync(place(name));
    if (found.isDirectory()) return linkTargets(`${directory}/${name}`, `${as}/${name}`);
    return found.isSymbolicLink() ? [posix.resolve(as, readlinkSync(place(name), "latin1"))] : [];
  });
}
