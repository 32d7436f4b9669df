/** Links keep their text, and no link or name leads outside a directory, on any platform. */
import { readdirSync, readlinkSync } from "node:fs";
import { join, win32 } from "node:path";
import { Readable } from "node:stream";

import * as fc from "fast-check";
import { describe, expect, it } from "vitest";

import { linksAmong, resolveLink } from "../../../src/archive/inner-link.ts";
import { whyUnsavable } from "../../../src/archive/local-name.ts";
import { packArchive } from "../../../src/archive/pack.ts";
import { unpackEntries } from "../../../src/archive/unpack.ts";
import { saveDirectory } from "../../../src/client/files/save-archive.ts";
import { sentTarget } from "../../../src/client/uploads/local-links.ts";
import { tempDirectory } from "../../support/temp-directory.ts";

const link = (name: string, target: string) => ({ kind: "link", name, target });
const file = (name: string) => ({ kind: "file", name, sizeBytes: 0, pieces: Readable.from([]) });

async function unpack(entries: readonly object[], options = {}) {
  const root = await tempDirectory();
  const { omissions } = await unpackEntries(Readable.from(entries), root, options);
  const leftOut = Object.fromEntries((omissions?.named ?? []).map((one) => [one.path, one.isLoss]));
  return { root, leftOut };
}

describe("a link at sub/link in /home/proj", () => {
  const links = Object.entries({
    "sub/current": "releases/v2/bin",
    "sub/top": "/home/proj",
    "sub/loop": "loop",
    "sub/café": "..",
    "sub/away": "/etc",
  });
  const linkAt = linksAmong(new Map(links.map(([path, target]) => [path, { target }])));
  const sent = (text: string) => resolveLink("/home/proj", "sub/link", text, linkAt)?.target;

  it.each([
    "./conf",
    "dir/",
    "a//b",
    "../sub/x",
    "current/../../../../x",
    "gone/../x",
    "loop",
    "Top",
  ])("keeps the text %s", (text) => expect(sent(text)).toBe(text));

  it.each([
    ["/home/proj", ".."],
    ["/home/proj/sub/x", "x"],
    ["/home//proj/./sub/current/../x/", "current/../x/"],
    ["../../proj/x", "../x"],
  ])("to %s becomes %s", (text, relative) => expect(sent(text)).toBe(relative));

  it.each([
    "",
    "../..",
    "/home/project",
    "../../other/../proj/x",
    "top/..",
    "away/../x",
    "loop/../x",
    "TOP/..",
    "cafe\u0301/..",
    "x/../".repeat(300),
  ])("to %j is refused", (text) => expect(sent(text)).toBeUndefined());
});

describe("unpacking", () => {
  it("leaves out a link that depends on one that was not created", async () => {
    const links = [link("out", "deep/../.."), link("deep", "a/b")];
    expect((await unpack(links)).leftOut).toEqual({});
    expect((await unpack([...links, file("deep/x")])).leftOut).toEqual({ deep: true, out: true });
  });

  it("keeps a link in its own tree, also through a link of another", async () => {
    const links = [
      link("in/a", "b/.."),
      link("in/b", "."),
      link("c", "in/b/.."),
      link("d", "c/.."),
    ];
    const topOf = (path: string) => (path.startsWith("in/") ? "in" : ".");
    expect((await unpack(links, { topOf })).leftOut).toEqual({ "in/a": true, d: true });
  });
});

it("a download of outputs keeps the links that lead to outputs, wherever they pass", async () => {
  const links = { a: "z/../../x", b: "../tmp/../out/x", c: "../tmp", d: "./x", z: "deep/er" };
  const entries = Object.entries(links).map(([name, target]) => {
    return { kind: "link", path: `out/${name}`, target };
  });
  const root = await tempDirectory();
  const ask = async () => packArchive(Readable.from(entries), () => undefined);
  expect(await saveDirectory(ask, root, ["out"])).toMatchObject({ leftOut: 2 });
  expect(readdirSync(join(root, "out")).toSorted()).toEqual(["a", "d", "z"]);
});

describe("on Windows", () => {
  const names = ["..\\x", "C:x", "a:b", "what?.txt", "a/b*", "\u0007", "caf\0e9", "a./b", "a "];
  const devices = ["CON", "nul.txt", "d/COM1", "aux .tar.gz", "LPT¹/x"];

  it("leaves out and names what cannot be saved, and saves the rest", async () => {
    const { root, leftOut } = await unpack(
      [
        ...[...names, ...devices, "a", "console", "COM10"].map(file),
        link("latest", "./a"),
        link("up", "..\\x"),
        link("drive", "C:/x"),
        link("climbs", "latest/../a"),
        { kind: "hard-link", name: "hard", target: "..\\x" },
      ],
      { platform: "win32" },
    );
    expect(readdirSync(root).toSorted()).toEqual(["COM10", "a", "console", "latest"]);
    expect(readlinkSync(join(root, "latest"))).toBe("./a");
    expect(Object.keys(leftOut).filter((path) => !leftOut[path])).toEqual([]);
    expect(Object.keys(leftOut)).toHaveLength(names.length + devices.length + 4);
    expect([...names, ...devices].filter((name) => whyUnsavable(name, "linux"))).toEqual([]);
  });

  it("reads a name that is accepted as a path inside the directory", async () => {
    const pieces = fc.array(fc.constantFrom("a", "a", "..", ".", "/", "\\", "C:", " "));
    await fc.assert(
      fc.property(pieces, (all) => {
        const name = all.join("");
        if (whyUnsavable(name, "win32") !== undefined) return;
        expect(`${win32.resolve("D:\\out", name)}\\`).toMatch(/^D:\\out\\/);
      }),
      { numRuns: 1_000 },
    );
  });

  it.each([
    ["a", "a"],
    ["..\\dir\\", "../dir/"],
    ["C:\\proj\\sub\\a", "a"],
    ["D:\\proj\\a", undefined],
    ["\\\\host\\share\\a", undefined],
    ["..\\..\\a", undefined],
  ])("sends a link to %s as %s", (text, sent) => {
    const tree = { root: "C:\\proj", realRoot: "C:\\proj" };
    expect(sentTarget(tree, "sub/link", text, "win32")).toBe(sent);
    expect(resolveLink("C:\\out/", "latest", "a", () => undefined)?.target).toBe("a");
  });
});
