import { pipeline, Readable } from "node:stream";
import { createGunzip, gunzipSync } from "node:zlib";

import { BlanketError, errnoOf, orUndefined } from "../core/errors.ts";
import { shownName } from "../core/file-name.ts";
import { limits } from "../core/limits.ts";
import { parseSeconds } from "../core/output/file-times.ts";
import { isZero, type Piece } from "../core/output/holes.ts";
import { accessOf, closedBitsOf, type Dated } from "./entry.ts";
import { omissionsFile, parseOmissions, type Omissions } from "./omissions.ts";
import { oldGnuLayout, paxLayout, type Layout } from "./sparse-map.ts";
import { createTaker, type Taker } from "./taker.ts";
import {
  decimal,
  invalidArchive,
  numberIn,
  paxRecords,
  textIn,
  type PaxRecord,
} from "./tar-fields.ts";
import { blockBytes, checksumOf, paddingBytes, undatedSeconds } from "./tar-header.ts";

/** A raw tar entry. Its name and link target have not been validated. */
export type TarEntry = Content & Dated;

type Content =
  | TarFile
  | { readonly kind: "directory"; readonly name: string; readonly closedBits?: number }
  | { readonly kind: "link" | "hard-link"; readonly name: string; readonly target: string }
  /** `what` is a noun phrase, such as "a named pipe". */
  | { readonly kind: "special" | "unknown"; readonly name: string; readonly what: string }
  /** A file whose content the reader said it has. To any other reader, it is unknown. */
  | ({ readonly kind: "unknown"; readonly what: string; readonly upload: string } & Pick<
      TarFile,
      "name" | "isExecutable" | "closedBits"
    >)
  /** The packer's own list of what it left out. */
  | { readonly kind: "omissions"; readonly omissions: Omissions };

export interface TarFile extends Dated {
  readonly kind: "file";
  readonly name: string;
  readonly isExecutable: boolean;
  /** See {@link closedBitsOf}. */
  readonly closedBits?: number;
  readonly sizeBytes: number;
  /** Gaps between pieces are holes. Pieces that are unread at the next entry are skipped. */
  readonly pieces: AsyncIterable<Piece>;
}

/** A tar.gz that arrives, or one that is in memory. */
export type Tarball = AsyncIterable<Uint8Array> | Uint8Array;

const atOnce = { maxOutputLength: 1024 * 1024, chunkSize: 8 * 1024 };

/** Type flags of entries that have no content, regardless of their size field. */
const emptyTypes = "123456";

/**
 * Reads a tar.gz in the v7, ustar, pax or GNU format.
 * @throws UPLOAD_INVALID if the input is truncated or invalid
 */
export function readTarball(archive: Tarball): AsyncGenerator<TarEntry> {
  return readTar(archive instanceof Uint8Array ? unzippedAtOnce(archive) : unzipped(archive));
}

/** A stream costs more than unzipping a small tarball. It takes over what is large or damaged. */
async function* unzippedAtOnce(archive: Uint8Array): AsyncGenerator<Uint8Array> {
  const whole = orUndefined(() => gunzipSync(archive, atOnce));
  if (whole === undefined) yield* unzipped(Readable.from([archive]));
  else yield whole;
}

/**
 * Like {@link readTarball}, for an uncompressed tar file. `onEnd` is told where each entry ends.
 */
export async function* readTar(
  bytes: AsyncIterable<Uint8Array>,
  onEnd?: (offset: number) => void,
): AsyncGenerator<TarEntry> {
  const taker = createTaker(bytes);
  try {
    const extensions = createExtensions(taker);
    for (;;) {
      const header = Buffer.from(taker.ready(blockBytes) ?? (await taker.exactly(blockBytes)));
      if (isZero(header)) break;
      const typeFlag = typeOf(header);
      if ("xgLK".includes(typeFlag)) {
        await extensions.read(header, typeFlag);
        continue;
      }
      const { entry, unreadBytes } = await readEntry(taker, header, typeFlag, extensions.take());
      yield entry;
      for (let left = unreadBytes(); left > 0;)
        left -= (taker.ready(left) ?? (await taker.upTo(left))).length;
      onEnd?.(taker.position());
    }
    yield* readTrailer(taker);
  } finally {
    await taker.close();
  }
}

export async function* unzipped(archive: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array> {
  const gunzip = createGunzip({ chunkSize: 256 * 1024 });
  // Errors reach the reader through `gunzip`.
  pipeline(Readable.from(archive, { objectMode: false }), gunzip, () => undefined);
  try {
    yield* gunzip as AsyncIterable<Uint8Array>;
  } catch (error) {
    const isZlib = error instanceof Error && errnoOf(error).startsWith("Z_");
    throw isZlib ? invalidArchive(error.message, error) : error;
  }
}

/** Verifies the checksum and returns the type flag. */
function typeOf(header: Buffer): string {
  const stored = Number.parseInt(header.toString("latin1", 148, 156), 8);
  if (checksumOf(header) !== stored) throw invalidArchive("invalid header checksum");
  return String.fromCharCode(header[156] || 48);
}

/**
 * Collects overrides of header fields. `x` is a pax header for the next entry, and `g` one for all
 * later entries. `L` and `K` are GNU's long name and long link target.
 */
function createExtensions(taker: Taker) {
  let global: readonly PaxRecord[] = [];
  let local: readonly PaxRecord[] = [];
  let heldBytes = 0;
  return {
    async read(header: Buffer, typeFlag: string): Promise<void> {
      const content = await readSmall(taker, header, limits.tarMetadataBytesMax - heldBytes);
      heldBytes += content.length;
      const records: readonly PaxRecord[] = "LK".includes(typeFlag)
        ? [[typeFlag === "L" ? "path" : "linkpath", textIn(content, 0, content.length)]]
        : paxRecords(content);
      if (typeFlag === "g") global = [...new Map([...global, ...records])];
      else local = local.concat(records);
      if (global.length > limits.tarGlobalFieldsMax) throw invalidArchive("too many global fields");
    },
    take(): readonly PaxRecord[] {
      const records = global.concat(local);
      local = [];
      heldBytes = 0;
      return records;
    },
  };
}

async function readSmall(taker: Taker, header: Buffer, bytesMax: number): Promise<Buffer> {
  const sizeBytes = numberIn(header, 124, 12);
  if (sizeBytes > bytesMax) throw invalidArchive("extended header is too large");
  const content = Buffer.from(await taker.exactly(sizeBytes));
  await taker.exactly(paddingBytes(sizeBytes));
  return content;
}

/** `unreadBytes` is what the stream still has of the entry, with its padding. */
async function readEntry(
  taker: Taker,
  header: Buffer,
  typeFlag: string,
  records: readonly PaxRecord[],
): Promise<{ readonly entry: TarEntry; unreadBytes(): number }> {
  const name = fieldIn(records, "GNU.sparse.name") ?? fieldIn(records, "path") ?? nameIn(header);
  const { storedBytes, layout } = await readLayout(taker, header, typeFlag, records).catch(
    (error: unknown) => {
      throw inEntry(name, error);
    },
  );
  const end = taker.position() + (layout?.dataBytes ?? storedBytes) + paddingBytes(storedBytes);
  const unreadBytes = () => end - taker.position();
  const mtime = fieldIn(records, "mtime");
  const modifiedAt = (mtime === undefined ? undefined : parseSeconds(mtime)) ?? timeIn(header);
  let entry: TarEntry;
  if (!"07S".includes(typeFlag)) {
    const target = fieldIn(records, "linkpath") ?? textIn(header, 157, 100);
    entry = { ...otherEntry(typeFlag, name, target, header), modifiedAt };
  } else if (layout === undefined) {
    const what = "a sparse or multi-volume file in an unsupported format";
    entry = { kind: "unknown", name, what };
  } else if (name.endsWith("/") && storedBytes === 0) {
    entry = { kind: "directory", name, modifiedAt };
  } else {
    const { isExecutable, closedBits } = accessOf(numberIn(header, 100, 8));
    const { sizeBytes, map } = layout;
    const pieces = piecesOf(taker, map);
    entry = { kind: "file", name, isExecutable, closedBits, sizeBytes, modifiedAt, pieces };
  }
  return { entry, unreadBytes };
}

/** In pax, the last value counts, and an empty one cancels those before it. */
function fieldIn(records: readonly PaxRecord[], key: string): string | undefined {
  return records.findLast((record) => record[0] === key)?.[1] || undefined;
}

/** Packers that leave out times write 0 or 1980. An unreadable time is no reason to fail. */
function timeIn(header: Buffer): number | undefined {
  const seconds = Number.parseInt(header.toString("latin1", 136, 148), 8);
  return seconds > 0 && seconds !== undatedSeconds ? seconds * 1_000 : undefined;
}

function inEntry(name: string, error: unknown): unknown {
  if (!(error instanceof BlanketError) || error.code !== "UPLOAD_INVALID") return error;
  const path = shownName(name).slice(0, limits.omissionCharsMax);
  return new BlanketError(error.code, `cannot read ${path}: ${error.message}`, { path }, error);
}

/** The layout is undefined if the stored bytes are not the file and cannot be turned into it. */
async function readLayout(
  taker: Taker,
  header: Buffer,
  typeFlag: string,
  records: readonly PaxRecord[],
): Promise<{ readonly storedBytes: number; readonly layout: Layout | undefined }> {
  if (emptyTypes.includes(typeFlag)) return { storedBytes: 0, layout: plainLayout(0) };
  const size = fieldIn(records, "size");
  const storedBytes = size === undefined ? numberIn(header, 124, 12) : decimal(size);
  const has = (keys: RegExp) => records.some(([key]) => keys.test(key));
  let layout: Layout | undefined = plainLayout(storedBytes);
  if (typeFlag === "S") layout = await oldGnuLayout(taker, header, storedBytes);
  else if (has(/^(?:GNU\.volume|SCHILY|SUN)\./)) layout = undefined;
  else if (has(/^GNU\.sparse\./)) layout = await paxLayout(taker, records, storedBytes);
  return { storedBytes, layout };
}

function plainLayout(sizeBytes: number): Layout {
  return { sizeBytes, map: [0, sizeBytes], dataBytes: sizeBytes };
}

function nameIn(header: Buffer): string {
  const hasPrefix = header[345] !== 0 && textIn(header, 257, 6) === "ustar";
  const prefix = hasPrefix ? textIn(header, 345, 155) : "";
  const name = textIn(header, 0, 100);
  return prefix === "" ? name : `${prefix}/${name}`;
}

function otherEntry(typeFlag: string, name: string, target: string, header: Buffer): TarEntry {
  switch (typeFlag) {
    case "1":
      return { kind: "hard-link", name, target };
    case "2":
      return { kind: "link", name, target };
    case "3":
    case "4":
      return { kind: "special", name, what: "a device" };
    case "6":
      return { kind: "special", name, what: "a named pipe" };
    // `D` is a directory in a GNU incremental archive. Its content only lists its names.
    case "5":
    case "D":
      return { kind: "directory", name, closedBits: closedBitsOf(numberIn(header, 100, 8)) };
    case "U":
      return {
        kind: "unknown",
        name,
        what: "a file without its content",
        upload: target,
        ...accessOf(numberIn(header, 100, 8)),
      };
    default:
      return { kind: "unknown", name, what: `an entry of type ${JSON.stringify(typeFlag)}` };
  }
}

async function* piecesOf(taker: Taker, map: Layout["map"]): AsyncGenerator<Piece> {
  for (let at = 0; at < map.length; at += 2) {
    const start = map[at] ?? 0;
    const end = start + (map[at + 1] ?? 0);
    for (let offset = start; offset < end;) {
      const bytes = taker.ready(end - offset) ?? (await taker.upTo(end - offset));
      yield { offset, bytes };
      offset += bytes.length;
    }
  }
}

/**
 * Reads to the end of the stream, which verifies the gzip checksum. Only zeros and the list of
 * omissions may follow the end-of-archive marker; anything else would be dropped unnoticed.
 */
async function* readTrailer(taker: Taker): AsyncGenerator<TarEntry> {
  while (await taker.skipZeros()) {
    const header = Buffer.from(await taker.exactly(blockBytes));
    const name = nameIn(header);
    const content =
      name === omissionsFile ? await readSmall(taker, header, limits.tarMetadataBytesMax) : "";
    const omissions = parseOmissions(content.toString());
    if (omissions === undefined) {
      throw inEntry(name, invalidArchive("data follows the end-of-archive marker"));
    }
    yield { kind: "omissions", omissions };
  }
}
