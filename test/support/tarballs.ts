import { createHash } from "node:crypto";
import { lstatSync, readdirSync, readFileSync, readlinkSync } from "node:fs";

/** Describes everything below a directory. Names are read as Latin-1, so every byte counts. */
export function treeOf(root: string, below = ""): Record<string, string> {
  const at = (path: string) =>
    Buffer.concat([Buffer.from(root), Buffer.from(`/${path}`, "latin1")]);
  const tree: Record<string, string> = {};
  for (const name of readdirSync(at(below), "latin1")) {
    const path = below + name;
    const found = lstatSync(at(path));
    if (found.isSymbolicLink()) tree[path] = `link to ${readlinkSync(at(path), "latin1")}`;
    else if (found.isDirectory())
      Object.assign(tree, { [path]: "directory" }, treeOf(root, `${path}/`));
    else {
      const digest = createHash("md5")
        .update(readFileSync(at(path)))
        .digest("hex");
      tree[path] = `${found.mode & 0o100 ? "program" : "file"} ${found.size} ${digest}`;
    }
  }
  return tree;
}

/** Fixes the checksum of a tar header that a test has changed. */
export function resealed(header: Buffer): Buffer {
  header.fill(" ", 148, 156);
  const sum = header.subarray(0, 512).reduce((all, byte) => all + byte, 0);
  header.write(`${sum.toString(8).padStart(6, "0")}\0`, 148);
  return header;
}
