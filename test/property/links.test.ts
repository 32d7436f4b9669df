/**
 * Goal: a link that is kept leads where it led before, and never outside its tree.
 * Method: random trees on disk, with the kernel's `realpath` as the reference.
 */
import { mkdirSync, readlinkSync, realpathSync, rmSync, symlinkSync } from "node:fs";
import { join, relative } from "node:path";
import { Readable } from "node:stream";

import * as fc from "fast-check";
import { expect, it } from "vitest";

import { linksBelow, resolveLink } from "../../src/archive/inner-link.ts";
import { unpackEntries } from "../../src/archive/unpack.ts";
import { orUndefined } from "../../src/core/errors.ts";
import { tempDirectory } from "../support/temp-directory.ts";

const numRuns = Number(process.env["BLANKET_RUNS"] ?? 50);
const directories = ["a", "a/a", "a/a/a"];
const paths = ["", "a/", "a/a/"].flatMap((above) => [`${above}x`, `${above}y`]);
const anyTarget = fc
  .array(fc.constantFrom("..", "..", "..", "a", "a", "x", "y", ".", ""), { maxLength: 4 })
  .map((names) => names.join("/").replace(/^(?=\/|$)/, "."));
/** Pairs of these stay inside as text but leave through a link, or the reverse. */
const deceptive = fc.constantFrom(".", "a/a", "x/..", "y/..", "x/../..", "y/../..");
const target = fc.oneof(anyTarget, deceptive);
const trees = fc.tuple(...paths.map((name) => target.map((text) => ({ name, target: text }))));

/** Where the kernel ends up, relative to `root`. Undefined for a loop or a dangling link. */
function realPlace(root: string, path: string): string | undefined {
  return orUndefined(() => relative(root, realpathSync.native(`${root}/${path}`)));
}

/** The names that targets use exist outside too, so that a link that leaves usually resolves. */
async function sandbox() {
  const top = realpathSync(await tempDirectory());
  for (const name of ["a/a", "x", "y"]) mkdirSync(join(top, name), { recursive: true });
  return (name: string) => {
    rmSync(join(top, name), { recursive: true, force: true });
    return join(top, name);
  };
}

const unpack = (entries: readonly object[], root: string) =>
  unpackEntries(Readable.from(entries), root);
const directory = (name: string) => ({ kind: "directory", name });
const link = (entry: object) => ({ kind: "link", ...entry });

it("keeps the text and the meaning of exactly the links that the kernel keeps inside", async () => {
  const fresh = await sandbox();
  const property = fc.property(trees, async (links) => {
    const [source, copy] = [fresh("source"), fresh("copy")];
    mkdirSync(join(source, "a/a/a"), { recursive: true });
    for (const { name, target: text } of links) symlinkSync(text, join(source, name));
    await unpack([...directories.map(directory), ...links.map(link)], copy);
    for (const { name, target: text } of links) {
      const place = realPlace(source, name);
      const isInside = place !== undefined && !place.startsWith("..");
      // A loop that is in the way of a `..` is left out, but it led nowhere.
      expect(realPlace(copy, name)).toBe(isInside ? place : undefined);
      if (!isInside) continue;
      const found = resolveLink(source, name, text, linksBelow(source));
      expect([found?.target, readlinkSync(join(copy, name))]).toEqual([text, text]);
      expect(realPlace(source, found?.destination ?? "..")).toBe(place);
    }
  });
  await fc.assert(property, { numRuns });
});

it("leaves no link that leads outside, whichever links cannot be created", async () => {
  const fresh = await sandbox();
  const inTheWay = fc.subarray(paths);
  const property = fc.property(trees, inTheWay, async (links, taken) => {
    const copy = fresh("copy");
    await unpack([...links.map(link), ...[...directories, ...taken].map(directory)], copy);
    for (const name of paths) expect(realPlace(copy, name) ?? "").not.toMatch(/^\.\./);
  });
  await fc.assert(property, { numRuns });
});
