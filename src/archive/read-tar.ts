import { createTaker, type Taker } from "./taker.ts";
import { blockBytes, padding } from "./tar-header.ts";

/** A raw tar entry. Its name and link target have not been validated. */
export interface TarEntry {
  readonly kind: "file" | "directory" | "link" | "other";
  readonly name: string;
  /** Link target. */
  readonly target: string;
  readonly isExecutable: boolean;
  /** Read this before requesting the next entry. Unread content is skipped. */
  readonly content: AsyncIterable<Uint8Array>;
}

/** Overrides from an extended header, which apply to the next entry. */
type Extension = Readonly<Partial<Record<"path" | "linkpath" | "size", string>>>;

/** An extended header holds a few paths. The limit prevents memory exhaustion. */
const extensionBytesMax = 256 * 1024;

/** Type flags of entries that have no content, regardless of their size field. */
const emptyTypes = "123456";

/** @throws if the input is truncated or is not a tar file */
export async function* readTar(bytes: AsyncIterable<Uint8Array>): AsyncGenerator<TarEntry> {
  const taker = createTaker(bytes);
  try {
    let extension: Extension = {};
    for (;;) {
      const header = Buffer.from(await taker.exactly(blockBytes));
      if (header.every((byte) => byte === 0)) return await taker.rest();
      const typeFlag = readHeader(header);
      const size = extension.size === undefined ? sizeIn(header) : Number(extension.size);
      const sizeBytes = emptyTypes.includes(typeFlag) ? 0 : size;
      if (!Number.isSafeInteger(sizeBytes) || sizeBytes < 0) throw new Error("invalid entry size");
      if ("xLK".includes(typeFlag)) {
        extension = { ...extension, ...(await readExtension(taker, typeFlag, sizeBytes)) };
        continue;
      }
      const content = contentOf(taker, sizeBytes);
      yield { ...describe(header, typeFlag, extension), content: content.chunks };
      await content.skip();
      await taker.exactly(padding(sizeBytes).length);
      extension = {};
    }
  } finally {
    await taker.close();
  }
}

/** Verifies the checksum and returns the type flag. */
function readHeader(header: Buffer): string {
  const sum = header.reduce((all, byte, at) => all + (at >= 148 && at < 156 ? 32 : byte), 0);
  if (sum !== octalIn(header, 148, 8)) throw new Error("invalid header checksum");
  return String.fromCharCode(header[156] || 48);
}

function describe(
  header: Buffer,
  typeFlag: string,
  { path, linkpath }: Extension,
): Omit<TarEntry, "content"> {
  const isUstar = textIn(header, 257, 6) === "ustar";
  const prefix = isUstar ? textIn(header, 345, 155) : "";
  const name = textIn(header, 0, 100);
  return {
    kind: kinds[typeFlag] ?? "other",
    name: path ?? (prefix === "" ? name : `${prefix}/${name}`),
    target: linkpath ?? textIn(header, 157, 100),
    isExecutable: (octalIn(header, 100, 8) & 0o100) !== 0,
  };
}

const kinds: Readonly<Record<string, TarEntry["kind"]>> = {
  "0": "file",
  "7": "file",
  "2": "link",
  "5": "directory",
};

/** `x` is a pax header. `L` and `K` are GNU's long name and long link target. */
async function readExtension(
  taker: Taker,
  typeFlag: string,
  sizeBytes: number,
): Promise<Extension> {
  if (sizeBytes > extensionBytesMax) throw new Error("extended header is too large");
  const content = Buffer.from(await taker.exactly(sizeBytes));
  await taker.exactly(padding(sizeBytes).length);
  if (typeFlag !== "x") {
    return { [typeFlag === "L" ? "path" : "linkpath"]: textIn(content, 0, sizeBytes) };
  }
  const found: Record<string, string> = {};
  for (let at = 0; at < content.length;) {
    const length = Number.parseInt(content.toString("latin1", at, at + 20), 10);
    if (!(length > 0)) throw new Error("invalid extended header");
    const [key = "", ...value] = content.toString("utf8", at, at + length - 1).split("=");
    found[key.slice(key.indexOf(" ") + 1)] = value.join("=");
    at += length;
  }
  const { path, linkpath, size } = found;
  return {
    ...(path === undefined ? {} : { path }),
    ...(linkpath === undefined ? {} : { linkpath }),
    ...(size === undefined ? {} : { size }),
  };
}

function contentOf(taker: Taker, sizeBytes: number) {
  let left = sizeBytes;
  async function* chunks(): AsyncGenerator<Uint8Array> {
    while (left > 0) {
      const chunk = await taker.upTo(left);
      left -= chunk.length;
      yield chunk;
    }
  }
  return {
    chunks: { [Symbol.asyncIterator]: chunks },
    async skip() {
      while (left > 0) left -= (await taker.upTo(left)).length;
    },
  };
}

function textIn(bytes: Buffer, start: number, length: number): string {
  const field = bytes.subarray(start, start + length);
  const end = field.indexOf(0);
  return field.toString("utf8", 0, end === -1 ? length : end);
}

function octalIn(header: Buffer, start: number, length: number): number {
  const text = textIn(header, start, length).trim();
  return text === "" ? 0 : Number.parseInt(text, 8);
}

/** GNU tar stores sizes above 8 GiB in binary, with the highest bit set. */
function sizeIn(header: Buffer): number {
  return (header[124] ?? 0) < 0x80 ? octalIn(header, 124, 12) : header.readUIntBE(130, 6);
}
