import { mkdir, readdir, rename, rm, writeFile } from "node:fs/promises";
import { join } from "node:path";

import { createOmissionList, type Omissions } from "../../archive/omissions.ts";
import type { TarEntry } from "../../archive/read-tar.ts";
import type { Unpacked } from "../../archive/unpack.ts";
import { logName, logStreams, streamOfLog } from "../../core/log/live.ts";
import { type LogLoss, logLossText } from "../../core/log/loss.ts";
import { inEachFolder } from "../../core/output/exclude.ts";
import type { Briefly } from "../../core/task/brief.ts";
import type { LogStream } from "../../core/task/results.ts";
import type { Observer } from "../api/observer.ts";
import type { Leaf, OutputSource } from "../follow/members.ts";
import { bytesOf, outputOf } from "../follow/pack-items.ts";
import { lossesOf } from "../log.ts";
import { withoutExcluded } from "./exclude.ts";
import { fetchForDirectory } from "./fetch.ts";
import type { ResultRequests } from "./results.ts";
import { saveDirectory } from "./save-archive.ts";
import { orStoredOutputs } from "./stored-outputs.ts";

interface PackOptions extends Observer {
  readonly outputs?: boolean | undefined;
  readonly exclude?: readonly string[] | undefined;
  readonly environments?: boolean;
}

function folderOf(path: string): string {
  return path.split("/", 1)[0] ?? "";
}

async function moveFolders(staging: string, directory: string): Promise<void> {
  for (const entry of await readdir(staging, { withFileTypes: true }))
    if (entry.isDirectory()) await rename(join(staging, entry.name), join(directory, entry.name));
  await rm(staging, { recursive: true });
}

/** Saves items that one pack ran into `directory`, each in a folder with its files and logs. */
export async function savePack(
  client: ResultRequests & OutputSource,
  { id, outputs: patterns }: Briefly,
  items: readonly Leaf<Briefly>[],
  directory: string,
  { outputs, exclude = [], environments = true, ...observer }: PackOptions,
): Promise<Unpacked> {
  const filter = { exclude: exclude.map(inEachFolder), environments };
  const folders = new Map(items.map((item) => [String(item.task.index), item]));
  async function* ofItems(entries: AsyncIterable<TarEntry>): AsyncGenerator<TarEntry> {
    for await (const entry of withoutExcluded(entries, filter.exclude))
      if (entry.kind === "omissions" || folders.has(folderOf(entry.name))) yield entry;
  }
  const staging = join(directory, `.blanket-pack-${crypto.randomUUID()}`);
  const wanted = outputs ? patterns.map((pattern) => `*/${pattern}`) : undefined;
  let isStored = false;
  const ask = () =>
    orStoredOutputs(outputs, (stored) => {
      isStored = stored;
      return fetchForDirectory(client, id, undefined, { ...filter, outputs: stored }, observer);
    });
  const saved = { ...(await saveDirectory(ask, staging, wanted, ofItems, folderOf)) };
  await moveFolders(staging, directory);
  const omitted = createOmissionList();
  if (saved.omissions) omitted.addAll(withoutLogs(saved.omissions));
  for (const [folder, leaf] of folders) {
    if (isStored && leaf.task.state !== "SUCCESS") {
      const reason = "it did not succeed, and no reachable node has its directory";
      omitted.add({ path: `${folder}/`, reason, isLoss: true });
      continue;
    }
    await mkdir(join(directory, folder), { recursive: true });
    for (const stream of outputs ? [] : logStreams) {
      const path = `${folder}/${logName(stream)}`;
      const { sizeBytes, losses } = await saveLog(client, leaf, stream, join(directory, path));
      for (const loss of losses) omitted.add({ path, reason: logLossText(loss), isLoss: true });
      saved.bytes += sizeBytes;
      saved.files += 1;
    }
  }
  const omissions = omitted.result();
  return { ...saved, leftOut: omissions?.count ?? 0, ...(omissions && { omissions }) };
}

/** The pack's own logs are not saved, and each item's log reports its own losses. */
function withoutLogs({ count, lost, named }: Omissions): Omissions {
  const others = named.filter(({ path, isLoss }) => !isLoss || streamOfLog(path) === undefined);
  const logs = named.length - others.length;
  return { count: count - logs, lost: lost - logs, named: others };
}

async function saveLog(client: OutputSource, leaf: Leaf<Briefly>, stream: LogStream, path: string) {
  let sizeBytes = 0;
  const losses: LogLoss[] = [];
  async function* chunks(): AsyncGenerator<Uint8Array> {
    for await (const piece of outputOf(client, leaf, { stream, follow: false })) {
      losses.push(...lossesOf(piece));
      if (piece.kind === "end") continue;
      const isCut = piece.kind === "cut";
      // As in the tarball of a task, the marker starts a line.
      const bytes = isCut ? Buffer.concat([Buffer.from("\n"), bytesOf(piece)]) : piece.bytes;
      sizeBytes += bytes.length;
      yield bytes;
    }
  }
  // The item may have left a link of that name.
  await rm(path, { force: true, recursive: true });
  await writeFile(path, chunks());
  return { sizeBytes, losses };
}
