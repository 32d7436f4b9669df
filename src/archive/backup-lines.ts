// A backup as JSON Lines. @see docs/protocol.md#backups

import { createHash } from "node:crypto";

import {
  type Attachment,
  attachmentText,
  type BackupEntry,
  backupFormat,
  type BackupHeader,
  type BackupItem,
  type LeftOut,
  type Manifest,
  missing,
  omitted,
  type WithBytes,
} from "../core/backup/backup.ts";
import type { DataSet } from "../core/data/data-set.ts";
import { decodeFrames, encodeFrames, type Frame } from "../core/data/frames.ts";
import { BlanketError } from "../core/errors.ts";
import { accountsFeature, namedInputsFeature } from "../core/features.ts";
import { limits } from "../core/limits.ts";
import { featuresOfNamed, valueOf } from "../core/named/named.ts";
import { lostLinks, type Omissions } from "./omissions.ts";
import { watchOmissions } from "./watch-omissions.ts";

/** In base64, this leaves a line well below the size of a request body. */
const dataBytesMax = 96 * 1_024;
const chunkCharactersMin = 64 * 1_024;
/** A restore sends each entry in a request, together with the header. */
const entryBytesMax = limits.bodyBytesMax - 64 * 1_024;
/** With these, the manifest fits in a line. */
const leftOutNamedMax = 500;
const leftOutCharactersMax = 400;

type Line =
  | ({ readonly kind: "header" } & BackupHeader)
  | BackupEntry
  | Attachment
  | { readonly kind: "data"; readonly base64: string }
  | ({ readonly kind: "manifest" } & Manifest)
  /** The SHA-256 of all earlier lines. */
  | { readonly kind: "checksum"; readonly sha256: string };

/** Collects the manifest. */
interface Tally {
  readonly counts: Record<string, number>;
  readonly requires: Set<string>;
  readonly leftOut: LeftOut[];
  readonly broken: number[];
  attachments: number;
  /** The hash of the blob with the owners' hours, which is not counted as a stored file. */
  hours?: string | undefined;
}

/** Yields the text of a backup, in chunks. */
export async function* encodeBackup(items: AsyncIterable<BackupItem>): AsyncGenerator<string> {
  const hash = createHash("sha256");
  let chunk = "";
  for await (const line of linesOf(items)) {
    chunk += `${line}\n`;
    if (chunk.length < chunkCharactersMin) continue;
    hash.update(chunk);
    yield chunk;
    chunk = "";
  }
  yield `${chunk}${textOf({ kind: "checksum", sha256: hash.update(chunk).digest("hex") })}\n`;
}

const textOf = (line: Line): string => JSON.stringify(line);

async function* linesOf(items: AsyncIterable<BackupItem>): AsyncGenerator<string> {
  const tally: Tally = { counts: {}, requires: new Set(), leftOut: [], broken: [], attachments: 0 };
  for await (const item of items) {
    if (item.kind === "left-out") tally.leftOut.push(item);
    else if ("bytes" in item) yield* attachmentLines(item, tally);
    else {
      const line = textOf(item);
      if (item.kind === "task" && Buffer.byteLength(line) > entryBytesMax) {
        tally.leftOut.push(missing(`the task ${item.record.id}: its record is too large`));
        continue;
      }
      if (item.kind === "header") tally.hours = item.hours?.sha256;
      else countEntry(tally, item);
      yield line;
    }
  }
  const { counts, broken } = tally;
  const [requires, leftOut] = [[...tally.requires].toSorted(), bounded(tally.leftOut)];
  yield textOf({ kind: "manifest", counts, requires, leftOut, broken });
}

function count({ counts }: Tally, kind: string): void {
  counts[kind] = (counts[kind] ?? 0) + 1;
}

function countAttachment(tally: Tally, head: Attachment): void {
  if (head.kind === "results" && head.namesInputs) tally.requires.add(namedInputsFeature);
  if (head.kind === "data-version") tally.requires.add(head.kind);
  if (head.kind !== "blob" || head.sha256 !== tally.hours) count(tally, head.kind);
}

/** The record of a removed data set has only its highest number. */
function isFreeName(entry: BackupEntry): boolean {
  if (entry.kind !== "named" || entry.named.kind !== "data-set") return false;
  return (valueOf(entry.named) as DataSet).owner === undefined;
}

function countEntry(tally: Tally, entry: BackupEntry): void {
  if (entry.kind === "token" && entry.token.revoked) return;
  if (!isFreeName(entry)) count(tally, entry.kind === "named" ? entry.named.kind : entry.kind);
  if (entry.kind === "named")
    for (const feature of featuresOfNamed(entry.named)) tally.requires.add(feature);
  if (entry.kind === "token" && entry.token.account) tally.requires.add(accountsFeature);
  if (entry.kind !== "task" || entry.record.decided.value.phase === "CLOSED") return;
  count(tally, "unfinished");
  for (const feature of entry.record.decided.spec.requires ?? []) tally.requires.add(feature);
}

/** Missing data comes first, and a last entry counts whatever does not fit. */
function bounded(all: readonly LeftOut[]): readonly LeftOut[] {
  return [true, false].flatMap((isMissing) => {
    const some = all.filter((each) => each.isMissing === isMissing);
    const more = some.length - leftOutNamedMax;
    // The general notes are at the end.
    const named = some.slice(-leftOutNamedMax).map(shortened);
    if (more <= 0) return named;
    const isAsleep = some.slice(0, more).some((each) => each.isAsleep);
    return [...named, { what: `and ${more} more`, isMissing, ...(isAsleep && { isAsleep }) }];
  });
}

function shortened({ what, isMissing, isAsleep }: LeftOut): LeftOut {
  return { what: what.slice(0, leftOutCharactersMax), isMissing, ...(isAsleep && { isAsleep }) };
}

async function* attachmentLines(
  { bytes, ...head }: WithBytes,
  tally: Tally,
): AsyncGenerator<string> {
  const what = attachmentText(head);
  const watch = watchOmissions();
  const position = tally.attachments;
  tally.attachments += 1;
  yield textOf(head);
  try {
    for await (const chunk of head.kind === "results"
      ? watch.through(bytes)
      : checked(head, bytes)) {
      for (let start = 0; start < chunk.length; start += dataBytesMax) {
        const base64 = Buffer.from(chunk.subarray(start, start + dataBytesMax)).toString("base64");
        yield textOf({ kind: "data", base64 });
      }
    }
  } catch (error) {
    tally.broken.push(position);
    tally.leftOut.push(
      missing(`${what}: ${error instanceof Error ? error.message : String(error)}`),
    );
    return;
  }
  countAttachment(tally, head);
  const omissions = watch.result();
  if (omissions !== undefined) tally.leftOut.push(...omittedFiles(omissions, what));
}

function checked(
  head: Exclude<Attachment, { kind: "results" }>,
  bytes: AsyncIterable<Uint8Array>,
): AsyncIterable<Uint8Array> {
  if (head.kind === "blob") return withHash(bytes, head.sha256, "it is damaged on this node");
  async function* frames(): AsyncGenerator<Frame> {
    for await (const frame of decodeFrames(bytes)) {
      const problem = "a copy of it is damaged; back up again after its repair";
      yield { ...frame, chunks: withHash(frame.chunks, frame.sha256, problem) };
    }
  }
  return encodeFrames(frames());
}

async function* withHash(chunks: Frame["chunks"], sha256: string, problem: string) {
  const hash = createHash("sha256");
  for await (const chunk of chunks) {
    hash.update(chunk);
    yield chunk;
  }
  if (hash.digest("hex") !== sha256) throw new Error(problem);
}

/** The tarball has all that is left of a cut log, and a link's target is no part of the task. */
function omittedFiles(omissions: Omissions, what: string): readonly LeftOut[] {
  const { named, lost } = omissions;
  const unreadable = lost - lostLinks(omissions) - named.filter(({ cut }) => cut).length;
  const files = named.map(({ path, reason }) => omitted(`${path} in ${what}: ${reason}`));
  if (unreadable <= 0) return files;
  const noun = unreadable === 1 ? "file" : "files";
  return [...files, missing(`${unreadable} unreadable ${noun} in ${what}`)];
}

/**
 * Reads a whole backup, and checks it.
 * @throws UPLOAD_INVALID with a phrase that says what is wrong, FEATURE_UNSUPPORTED
 */
export async function verifyBackup(lines: AsyncIterable<string>) {
  const hash = createHash("sha256");
  let header: BackupHeader | undefined;
  let manifest: Manifest | undefined;
  let isWhole = false;
  for await (const text of lines) {
    const line = parse(text);
    if (header === undefined) header = headerOf(line);
    else if (isWhole) throw invalid("it continues after its end");
    else if (line?.kind === "manifest") manifest = line;
    else if (line?.kind === "checksum") {
      if (line.sha256 !== hash.copy().digest("hex")) throw invalid("its checksum is wrong");
      isWhole = true;
    } else if (!bodyKinds.has(line?.kind))
      throw invalid("it has a line that this version cannot read");
    hash.update(`${text}\n`);
  }
  if (header === undefined) throw invalid("it is empty");
  if (manifest === undefined || !isWhole) throw invalid("it is truncated");
  return { header, manifest };
}

const bodyKinds = new Set<unknown>([
  "task",
  "token",
  "named",
  "blob",
  "results",
  "data-version",
  "data",
]);

function isAttachment(line: Line): line is Attachment {
  return line.kind === "blob" || line.kind === "results" || line.kind === "data-version";
}

function parse(text: string): Line | undefined {
  try {
    return JSON.parse(text) as Line;
  } catch {
    return undefined;
  }
}

function headerOf(line: Line | undefined): BackupHeader {
  if (line?.kind !== "header") throw invalid("it was not written by `blanket backup`");
  const { kind: _kind, ...header } = line;
  if (header.format === backupFormat) return header;
  const message = `the backup has the format ${header.format}, which this version cannot read; upgrade to Blanket ${header.version}.`;
  throw new BlanketError("FEATURE_UNSUPPORTED", message, { format: header.format });
}

function invalid(phrase: string): BlanketError {
  return new BlanketError("UPLOAD_INVALID", phrase);
}

/**
 * Yields the entries and intact attachments of a verified backup. An attachment's bytes can be read
 * only until the next item is requested.
 */
export async function* decodeBackup(
  lines: AsyncIterable<string>,
  manifest: Manifest,
): AsyncGenerator<BackupEntry | WithBytes> {
  const iterator = lines[Symbol.asyncIterator]();
  const broken = new Set(manifest.broken);
  async function read(): Promise<Line> {
    const next = await iterator.next();
    const parsed = next.done === true ? undefined : parse(next.value);
    if (parsed === undefined) throw invalid("the backup changed while it was read; restore again.");
    return parsed;
  }
  // A reader that gave up on an attachment may still have a read in flight, so both share it.
  let ahead = read();
  const advance = (from: Promise<Line>) => void (ahead === from && (ahead = read()));
  let current = -1;
  async function* data(position: number): AsyncGenerator<Uint8Array> {
    for (;;) {
      const from = ahead;
      const line = await from;
      if (line.kind !== "data" || current !== position) return;
      advance(from);
      yield Buffer.from(line.base64, "base64");
    }
  }
  try {
    for (let position = -1; ;) {
      const from = ahead;
      const line = await from;
      if (line.kind === "manifest") return;
      advance(from);
      if (isAttachment(line)) {
        current = position += 1;
        if (!broken.has(position)) yield { ...line, bytes: data(position) };
        current = -1;
      } else if (line.kind === "task" || line.kind === "token" || line.kind === "named") yield line;
    }
  } finally {
    await ahead.catch(() => undefined);
    await iterator.return?.();
  }
}
