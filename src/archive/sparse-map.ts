// The four ways in which GNU tar and bsdtar record where a sparse file's data belongs.
// See "Storing Sparse Files" in the GNU tar manual.

import { limits } from "../core/limits.ts";
import type { Taker } from "./taker.ts";
import { decimal, invalidArchive, numberIn, type PaxRecord } from "./tar-fields.ts";
import { blockBytes } from "./tar-header.ts";

/** How the stored bytes of an entry make up its file. */
export interface Layout {
  /** The size of the file, including its holes. */
  readonly sizeBytes: number;
  /** An offset and a length for each run of data, in order. */
  readonly map: readonly number[];
  /** The stored bytes that remain to be read. */
  readonly dataBytes: number;
}

/** Type `S`: four runs fit in the header, and 21 in each block after it. */
export async function oldGnuLayout(
  taker: Taker,
  header: Buffer,
  dataBytes: number,
): Promise<Layout> {
  const map = runsIn(header, 386, 4);
  for (let hasMore = header[482] !== 0; hasMore;) {
    const block = Buffer.from(await taker.exactly(blockBytes));
    map.push(...runsIn(block, 0, 21));
    assertBounded(map.length / 2);
    hasMore = block[504] !== 0;
  }
  return checked({ sizeBytes: numberIn(header, 483, 12), map, dataBytes });
}

function runsIn(block: Buffer, start: number, count: number): number[] {
  return Array.from({ length: count }, (_, index) => start + index * 24)
    .filter((at) => block[at + 12] !== 0)
    .flatMap((at) => [numberIn(block, at, 12), numberIn(block, at + 12, 12)]);
}

/** Pax versions 0.0, 0.1 and 1.0. Returns undefined for any other version. */
export async function paxLayout(
  taker: Taker,
  records: readonly PaxRecord[],
  storedBytes: number,
): Promise<Layout | undefined> {
  const fields = new Map(records);
  const field = (name: string) => fields.get(`GNU.sparse.${name}`);
  const version = `${field("major") ?? 0}.${field("minor") ?? 0}`;
  if (!["0.0", "0.1", "1.0"].includes(version)) return undefined;
  const sizeBytes = decimal(field("realsize") ?? field("size"));
  if (version === "1.0") return checked({ sizeBytes, ...(await mapInData(taker, storedBytes)) });
  const numbers = field("map")?.split(",") ?? repeatedRuns(records);
  return checked({ sizeBytes, map: numbers.map(decimal), dataBytes: storedBytes });
}

function repeatedRuns(records: readonly PaxRecord[]): readonly string[] {
  return records
    .filter(([key]) => key === "GNU.sparse.offset" || key === "GNU.sparse.numbytes")
    .map(([, value]) => value);
}

/**
 * Version 1.0: the number of runs and then the map, one number per line, padded to whole blocks.
 */
async function mapInData(taker: Taker, storedBytes: number): Promise<Omit<Layout, "sizeBytes">> {
  const numbers: number[] = [];
  const isComplete = () => numbers.length > 2 * (numbers[0] ?? 0);
  let dataBytes = storedBytes;
  let rest = "";
  while (!isComplete()) {
    if (dataBytes < blockBytes || rest.length > blockBytes) throw invalidMap();
    dataBytes -= blockBytes;
    const lines = (rest + Buffer.from(await taker.exactly(blockBytes)).toString()).split("\n");
    rest = lines.pop() ?? "";
    for (const line of lines) if (!isComplete()) numbers.push(decimal(line));
    assertBounded(numbers[0] ?? 0);
  }
  return { map: numbers.slice(1), dataBytes };
}

function assertBounded(runs: number): void {
  if (runs <= limits.sparseRunsMax) return;
  throw invalidArchive(`a sparse file has more than ${limits.sparseRunsMax} holes`);
}

/** The runs must be in order, lie inside the file, and add up to the stored bytes. */
function checked(layout: Layout): Layout {
  const { map, sizeBytes, dataBytes } = layout;
  let end = 0;
  let total = 0;
  for (let at = 0; at < map.length; at += 2) {
    const [offset = 0, length] = [map[at], map[at + 1]];
    if (length === undefined || offset < end) throw invalidMap();
    end = offset + length;
    total += length;
  }
  if (end > sizeBytes || total !== dataBytes) throw invalidMap();
  return layout;
}

function invalidMap(): Error {
  return invalidArchive("invalid map of a sparse file");
}
