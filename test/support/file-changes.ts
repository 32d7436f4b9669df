/** A small project, and the things that a command can do to it. */
import { execFileSync } from "node:child_process";
import { hash } from "node:crypto";
import { lstatSync, readdirSync, readFileSync, readlinkSync } from "node:fs";

import { tempDirectory } from "./temp-directory.ts";

const madeAt = 1_600_000_000;
const notUtf8 = String.raw`"$(printf 'caf\351')"`;

export async function makeProject(): Promise<string> {
  const cwd = await tempDirectory();
  const script = `mkdir -p lib/deep empty
    echo a > a; echo b > lib/b; echo c > lib/deep/c; echo e > é; echo f > ${notUtf8}
    ln -s a to-a; ln -s lib/deep current; chmod +x é
    touch -h -d @${madeAt} * lib/* lib/deep/*`;
  execFileSync("sh", ["-ec", script], { cwd });
  return cwd;
}

/** A line may fail after another one. */
export const fileChanges: readonly string[] = [
  "echo more >> a",
  "echo new > new",
  "echo new > lib/deep/new",
  `echo z > a; touch -d @${madeAt} a`,
  `echo hidden > lib/hidden; touch -d @${madeAt} lib`,
  "touch lib/temporary; rm lib/temporary",
  "chmod +x lib/b",
  "chmod 700 lib",
  "rm a",
  `rm é; echo x >> ${notUtf8}`,
  `rm ${notUtf8}`,
  "rm -r lib",
  "rm -r lib; mkdir lib; echo d > lib/d",
  "rm -r lib; echo file > lib",
  "rm a; mkdir a; echo inner > a/inner",
  "mv lib moved; ln -s moved lib",
  "mv lib/b a",
  "ln lib/b hard",
  "ln -s current/c best",
  'ln -s "$PWD/a" absolute',
  "ln -s current/../../a climb",
  "ln -s ../blanket.originals/a outer",
  "mkdir -p made/below; rmdir empty",
  "true",
];

/** By path: the mode, the content, and whether the entry still has the project's time. */
export function snapshotOf(root: string, prefix = ""): Record<string, string> {
  const placeOf = (path: string) => Buffer.from(`${root}/${path}`, "latin1");
  const entries = readdirSync(placeOf(prefix), "latin1").flatMap((name) => {
    const path = prefix + name;
    const found = lstatSync(placeOf(path));
    const facts = `${found.mode.toString(8)} ${found.mtimeMs === madeAt * 1000 ? "old" : "new"}`;
    if (found.isDirectory())
      return [[path, facts], ...Object.entries(snapshotOf(root, `${path}/`))];
    const read = found.isFile() ? readFileSync : readlinkSync;
    const text = read(placeOf(path), "latin1");
    return [[path, `${facts} ${text.length > 2_000 ? hash("sha256", text) : text}`]];
  });
  return Object.fromEntries(entries);
}
