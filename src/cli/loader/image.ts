const { openSync, readSync } = process.getBuiltinModule("node:fs");

/** The CLI's modules in one file, of which a command reads only the parts that it runs. */
export interface Image {
  /** Changes with any module. */
  readonly hash: string;
  /** `id` is the module's path from the root of the package. */
  source(id: string): string | undefined;
}

/** The first line has a hash and the length of the index. See scripts/cli-image.ts. */
export const headBytes = 32;

/** The file stays open, so that a running command keeps its own build during an upgrade. */
export function openImage(path: string): Image {
  const file = openSync(path, "r");
  function read(start: number, length: number): string {
    const bytes = Buffer.allocUnsafe(length);
    if (readSync(file, bytes, 0, length, start) === length) return bytes.toString();
    throw new Error(`${path} is cut short; install Blanket again`);
  }
  const [hash = "", indexBytes] = read(0, headBytes).split(" ");
  let index: string | undefined;
  return {
    hash,
    source(id) {
      index ??= read(headBytes, Number(indexBytes));
      // A command needs a tenth of the index, so searching is faster than parsing.
      const line = index.indexOf(`\n${id} `) + 1;
      if (line === 0) return undefined;
      const words = index.slice(line, index.indexOf("\n", line)).split(" ");
      return read(headBytes + Number(indexBytes) + Number(words[1]), Number(words[2]));
    },
  };
}
