// Puts the results of a task from this node's disk. It acts as a client of `put.ts`, so a version
// is created only within a call, and never after its user has given up.

import { encodeFrames, type Frame } from "../../core/data/frames.ts";
import type { ImportOrder, ImportState } from "../../core/data/import.ts";
import { isDirectory, manifestHeader, manifestLine } from "../../core/data/manifest.ts";
import { eachWanted, type Wanted } from "../../core/data/wanted.ts";
import { assert, BlanketError } from "../../core/errors.ts";
import { shownName } from "../../core/file-name.ts";
import { shortIdDigits } from "../../core/ids.ts";
import { limits } from "../../core/limits.ts";
import { sleep } from "../../core/sleep.ts";
import type { PutRequest } from "../../ports/control/data-sets.ts";
import type { ListedResults, ResultEntry } from "../../ports/data-store.ts";
import { assertReady } from "../base/session.ts";
import { createPuts, type PutDeps } from "./put.ts";

/** Begins or continues an import. An error makes the next call start again. */
export type ImportHere = (order: ImportOrder) => Promise<ImportState>;

/** Its files are in the order of the manifest. */
interface Source extends ListedResults {
  readonly request: PutRequest;
}

interface Job {
  readonly listing: Promise<Source>;
  /** Set while files are being copied, and after that has failed. */
  sending?: Promise<void> | undefined;
  /** Ends the work in the background. */
  readonly assertWanted: () => void;
  cancelExpiry?: () => void;
}

const waitMs = 400;
/** A job ends if nobody has asked for it in this time. */
const idleMs = 60_000;
const linesPerChunk = 5_000;

export function createImports(deps: PutDeps): ImportHere {
  const { clock } = deps.ports;
  const puts = createPuts(deps);
  const jobs = new Map<string, Job>();

  function begin(key: string, order: ImportOrder): Job {
    let job: Job | undefined = undefined;
    function assertWanted(): void {
      assertReady(deps);
      if (job && jobs.get(key) !== job)
        throw new BlanketError("UPLOAD_INVALID", "the import was interrupted; try again.");
    }
    job = { listing: list(deps, order, assertWanted), assertWanted };
    jobs.set(key, job);
    return job;
  }

  function end(key: string, job: Job): void {
    job.cancelExpiry?.();
    if (jobs.get(key) === job) jobs.delete(key);
  }

  async function advance({ actor }: ImportOrder, job: Job): Promise<ImportState> {
    const waited = sleep(clock, waitMs);
    const source = await Promise.race([job.listing, waited]);
    if (!source) return { state: "preparing" };
    await Promise.race([job.sending, waited]);
    // What the state says is wanted may be outdated as soon as a running copy ends.
    const wasSending = job.sending !== undefined;
    const state = await puts.putData(actor, source.request);
    if (state.state === "done")
      return { ...state, warnings: [...state.warnings, ...warningsOn(source.leftOut)] };
    if (state.state !== "sending") return state;
    if (!wasSending && job.sending === undefined) {
      const frames = encodeFrames(framesOf(source, state.wanted, job.assertWanted));
      job.sending = puts.sendData(actor, source.request, frames).then(() => {
        job.sending = undefined;
      });
      // The next call reports the error.
      job.sending.catch(() => undefined);
    }
    return { state: "copying", node: deps.options.name, missingBytes: state.missingBytes };
  }

  return async (order) => {
    assertReady(deps);
    const { actor, name, shared, id, attempt, path } = order;
    const key = JSON.stringify([actor.owner, actor.account, name, shared, id, attempt, path]);
    const job = jobs.get(key) ?? begin(key, order);
    job.cancelExpiry?.();
    job.cancelExpiry = clock.after(idleMs, () => end(key, job));
    try {
      const state = await advance(order, job);
      if (state.state === "done") end(key, job);
      return state;
    } catch (error) {
      end(key, job);
      throw error;
    }
  };
}

function warningsOn([first, ...others]: readonly string[]): readonly string[] {
  if (first === undefined) return [];
  const more = others.length > 0 ? ` and ${others.length} more` : "";
  return [`left out ${shownName(first)}${more}, because such files often hold keys`];
}

/** Hashes the files, and stores their manifest as a blob. */
async function list(
  { ports, options }: PutDeps,
  { name, shared, id, attempt, path, dataPaths }: ImportOrder,
  assertWanted: () => void,
): Promise<Source> {
  const directory = ports.files.directoryOf(id, attempt);
  const listed = await ports.data.listResults({ directory, path, dataPaths, assertWanted });
  const short = id.slice(0, shortIdDigits);
  if (listed === undefined) {
    const message = `${options.name} no longer has the directory of ${short}; if the task declares outputs, \`blanket get ${short} --outputs\` downloads them.`;
    throw new BlanketError("FILE_UNKNOWN", message, { id });
  }
  if (listed.files.every(isDirectory)) {
    const message = `${short} has left no files in ${shownName(path) || "its directory"}; see \`blanket show ${short}\`.`;
    throw new BlanketError("FILE_UNKNOWN", message, { id, path: shownName(path) });
  }
  const files = listed.files.toSorted((a, b) => (a.path < b.path ? -1 : 1));
  const packed = ports.files.compress(manifestText(files));
  const { sha256 } = await ports.files.storeBlob(packed, limits.manifestBytesMax);
  return { ...listed, files, request: { name, manifest: sha256, shared } };
}

async function* manifestText(files: readonly ResultEntry[]): AsyncGenerator<Uint8Array> {
  const encoder = new TextEncoder();
  yield encoder.encode(manifestHeader);
  for (let start = 0; start < files.length; start += linesPerChunk) {
    const lines = files.slice(start, start + linesPerChunk).map(manifestLine);
    yield encoder.encode(lines.join(""));
  }
}

async function* framesOf(
  source: Source,
  wanted: Wanted,
  assertWanted: () => void,
): AsyncGenerator<Frame> {
  for (const { index, offset } of eachWanted(wanted, source.files.length)) {
    const file = source.files[index];
    assert(file !== undefined, `the manifest has no entry ${index}`);
    const chunks = exactly(file, source.read(file, offset), offset, assertWanted);
    yield { sha256: file.sha256, offset, length: file.sizeBytes - offset, chunks };
  }
}

/** A file of another size would shift all later frames. */
async function* exactly(
  { source, sizeBytes }: ResultEntry,
  chunks: AsyncIterable<Uint8Array>,
  offset: number,
  assertWanted: () => void,
): AsyncGenerator<Uint8Array> {
  let position = offset;
  for await (const chunk of chunks) {
    assertWanted();
    position += chunk.length;
    if (position > sizeBytes) break;
    yield chunk;
  }
  if (position === sizeBytes) return;
  const path = shownName(source);
  const message = `${path} has changed since it was listed; try again when nothing writes to it.`;
  throw new BlanketError("UPLOAD_INVALID", message, { path });
}
