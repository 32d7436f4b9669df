import { createHash, randomBytes } from "node:crypto";
import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";

const fileCount = 200;
const fileBytes = 20_000;
/** Each round replaces every tenth file. */
const stride = 10;

/**
 * Returns a function that changes the directory for the next round. The file `round` has its
 * number, and `sums` the hashes of the others, so a task can check its copy by itself.
 */
export function createDataSource(directory: string): (round: number) => void {
  const sums = new Map<string, string>();
  function write(name: string, content: Uint8Array | string): void {
    writeFileSync(join(directory, name), content);
    sums.set(name, `${createHash("sha256").update(content).digest("hex")}  ${name}\n`);
  }

  mkdirSync(join(directory, "parts"), { recursive: true });
  return (round) => {
    for (let index = 0; index < fileCount; index += 1) {
      const name = `parts/${index}`;
      if (!sums.has(name) || index % stride === round % stride) write(name, randomBytes(fileBytes));
    }
    write("round", String(round));
    writeFileSync(join(directory, "sums"), [...sums.values()].join(""));
  };
}
