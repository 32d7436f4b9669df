/** Stored outputs read like a directory: with links, times, and from an offset. */
import { Readable } from "node:stream";
import { buffer, text } from "node:stream/consumers";

import { expect, it } from "vitest";

import { openInTar } from "../../../../src/adapters/files-disk/open-in-tar.ts";
import type { ArchiveEntry } from "../../../../src/archive/entry.ts";
import { tarOf } from "../../../../src/archive/pack.ts";

const modifiedAt = Date.UTC(2024, 0, 1);

function file(path: string, content: string): ArchiveEntry {
  const read = () => Readable.from([Buffer.from(content)]);
  return { kind: "file", path, isExecutable: false, sizeBytes: content.length, modifiedAt, read };
}

it("opens files and directories, also through links", async () => {
  const bytes = await buffer(
    tarOf([
      { kind: "link", path: "latest", target: "runs/2" },
      { kind: "link", path: "loop", target: "loop" },
      file("runs/1/model", "first"),
      { kind: "link", path: "runs/2/best", target: "model" },
      file("runs/2/model", "second"),
    ]),
  );
  const tar = { packedAt: 7, read: (start: number) => Readable.from([bytes.subarray(start)]) };
  for (const path of ["runs/2/model", "latest/best"]) {
    const found = await openInTar(tar, path);
    expect(found).toMatchObject({ sizeBytes: 6, modifiedAt });
    expect(found?.kind === "file" && (await text(found.read(2)))).toBe("cond");
  }
  const directory = { kind: "directory", sizeBytes: 0, modifiedAt: 7 };
  expect(await openInTar(tar, "")).toEqual({
    kind: "directory",
    entries: ["latest", "runs"].map((name) => ({ name, ...directory })),
  });
  for (const path of ["loop", "runs/3", "runs/1/model/x"])
    expect(await openInTar(tar, path)).toBeUndefined();
});
