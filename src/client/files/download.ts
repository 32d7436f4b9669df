import { writeFile } from "node:fs/promises";
import { join } from "node:path";

import { whyUnsavable } from "../../archive/local-name.ts";
import { whyUnusable } from "../../archive/make-directory.ts";
import {
  createOmissionList,
  isLogLoss,
  lostLinks,
  type OmissionList,
  type Omissions,
} from "../../archive/omissions.ts";
import type { TarEntry } from "../../archive/read-tar.ts";
import type { Unpacked } from "../../archive/unpack.ts";
import { BlanketError } from "../../core/errors.ts";
import { shortIdDigits } from "../../core/ids.ts";
import type { ReadAnswer } from "../../core/peer/reads.ts";
import { type Briefly, isWhole } from "../../core/task/brief.ts";
import type { TaskView } from "../../core/task/task-view.ts";
import { countText } from "../../present/count.ts";
import { escaped } from "../../present/escape.ts";
import { invalidFlag, refuseFlags } from "../../present/invalid-flag.ts";
import type { Observer } from "../api/observer.ts";
import {
  briefSource,
  isAboutMember,
  leavesOf,
  type Leaf,
  type OutputSource,
} from "../follow/members.ts";
import { itemsOf } from "../follow/pack-items.ts";
import { eachAtOnce } from "../follow/requests.ts";
import { recorded } from "./download-record.ts";
import { environmentNotices } from "./environments.ts";
import { checkExclude, withoutExcluded } from "./exclude.ts";
import { fetchForDirectory } from "./fetch.ts";
import { createItemsTable, type ItemSource, itemsTableName } from "./items-table.ts";
import type { Listing } from "./local-tree.ts";
import { readAhead } from "./read-ahead.ts";
import type { ResultRequests } from "./results.ts";
import { isArchiveName, saveDirectory, saveListed } from "./save-archive.ts";
import { savePack } from "./save-pack.ts";
import { orStoredOutputs } from "./stored-outputs.ts";

type Member = Leaf<Briefly>;

export type FileSource = OutputSource & ResultRequests & ItemSource;

export interface Downloaded extends Unpacked {
  /** For a group, the number of folders: one for each member that has files. */
  readonly members?: number;
}

export interface SavedTask {
  readonly saved: Downloaded;
  readonly listing: Listing;
}

export interface DownloadOptions extends Observer {
  /** Only this step of a workflow run. The folders leave out its name. */
  readonly step?: string | undefined;
  /** Only declared outputs. */
  readonly outputs?: boolean | undefined;
  /** Only what the task created or changed. */
  readonly changed?: boolean | undefined;
  /** Patterns of files and directories to leave out, such as `.venv` or `*.ckpt`. */
  readonly exclude?: readonly string[] | undefined;
  readonly attempt?: number | undefined;
}

export interface Copies {
  /** The uploads that need not be downloaded. */
  readonly have: readonly string[];
  /** Gives their content to the entries that lack it. The task is saved in `folder`. */
  complete(
    entries: AsyncIterable<TarEntry>,
    id: string,
    folder?: string,
    item?: number,
  ): AsyncIterable<TarEntry>;
}

export interface Wanted extends DownloadOptions {
  readonly copies?: Copies;
  /** False asks the node to leave out virtual environments. */
  readonly environments?: boolean;
  readonly onUnstarted?: (leaf: Leaf) => void;
}

export async function downloadTask(
  client: FileSource,
  id: string,
  directory: string,
  options: DownloadOptions,
): Promise<Downloaded> {
  if (isArchiveName(directory))
    throw invalidFlag("DIR", directory, "name a directory, or call `archive` for a tarball");
  checkExclude(options.exclude);
  const { task, step } = await findStep(client, await client.task(id), options.step?.split("/"));
  const leftOut = (path: string, why: string) =>
    options.onNotice?.({ kind: "skipped", message: `left out ${path}: ${why}` });
  const onUnstarted = ({ path }: Leaf) => leftOut(path.join("/"), "it has not run");
  const wanted = { ...options, step, onUnstarted };
  const save = () => saveTask(client, task, directory, wanted);
  const { saved, listing } = await recorded(directory, task, save);
  for (const { path, reason } of saved.omissions?.named ?? []) leftOut(path, reason);
  const unnamed = saved.leftOut - (saved.omissions?.named.length ?? 0);
  if (unnamed > 0) leftOut(`${countText(unnamed)} more`, "there are too many to name");
  for (const message of environmentNotices(listing, excludeOption))
    options.onNotice?.({ kind: "warning", message });
  refuseLosses(saved.omissions);
  return saved;
}

function excludeOption(name: string): string {
  return `exclude: ${JSON.stringify([name])}`;
}

/** `directory` must be new or empty. @throws COMMAND_INVALID, DOWNLOAD_FAILED */
export async function saveTask(
  client: FileSource,
  task: TaskView,
  directory: string,
  wanted: Wanted,
): Promise<SavedTask> {
  const { attempt, outputs } = wanted;
  if (task.group) {
    refuseFlags({ attempt }, ["attempt"], "applies to one task, not to a group");
    return saveListed(directory, () => saveGroup(client, task, directory, wanted));
  }
  if (task.outputs.length === 0) {
    const why = `finds nothing, because ${task.id.slice(0, shortIdDigits)} declares no outputs; leave it out`;
    refuseFlags({ outputs }, ["outputs"], why);
  }
  return saveListed(directory, () => saveOne(client, { task }, directory, wanted));
}

function partOf({ changed = false, exclude = [], environments = true, copies }: Wanted) {
  return { changed, exclude, environments, have: copies?.have ?? [] };
}

/** `archive` is the tarball in base64, if it has arrived with those of other members. */
function saveOne(
  client: FileSource,
  { task, item }: Pick<Member, "task" | "item">,
  place: string,
  wanted: Wanted,
  { folder, archive }: { readonly folder?: string; readonly archive?: string | undefined } = {},
): Promise<Unpacked> {
  const { attempt, outputs, exclude, copies } = wanted;
  const part = { ...partOf(wanted), item: item?.index };
  const ask = (isStored: boolean) =>
    fetchForDirectory(client, task.id, attempt, isStored ? { outputs: true } : part, wanted);
  return saveDirectory(
    async () =>
      archive === undefined
        ? orStoredOutputs(outputs && !item, ask)
        : Buffer.from(archive, "base64"),
    place,
    outputs === true ? task.outputs : undefined,
    (all) => {
      const entries = withoutExcluded(all, exclude);
      return copies?.complete(entries, task.id, folder, item?.index) ?? entries;
    },
  );
}

/**
 * Downloads each member's directory into a folder of its own, inside the empty `directory`. A
 * member whose files are unavailable counts as an omission that is a loss.
 * @throws COMMAND_INVALID, DOWNLOAD_FAILED
 */
async function saveGroup(
  client: FileSource,
  group: TaskView,
  directory: string,
  { step, onProgress, onUnstarted, ...wanted }: Wanted,
): Promise<Downloaded> {
  const omitted = createOmissionList();
  const sum = { members: 0, files: 0, bytes: 0 };
  const rows: string[] = [];
  const table = createItemsTable();
  const placed = ({ task, path }: Member) => ({
    task,
    path: path.slice(step === undefined ? 0 : 1),
  });
  const onMember = (id: string, member: Member) => table.addArrayOf(id, placed(member));

  /** Each list has one member, one item with inputs, or the items of one pack. */
  async function* downloads(): AsyncGenerator<readonly Member[]> {
    for await (const found of leavesOf(briefSource(client), group, {
      filter: { step },
      onMember,
    })) {
      const member = placed(found);
      const { task } = member;
      const leaves = task.pack
        ? await launchedItems(client, group, { ...member, task }, wanted)
        : [member];
      if (group.group?.kind === "array" || task.index !== null)
        for (const leaf of leaves) rows.push(itemRow(leaf, await table.batchOf(client, leaf)));
      leaves.forEach(table.add);
      if (wanted.outputs === true && task.outputs.length === 0) continue;
      for (const leaf of leaves)
        if (isWhole(leaf.task) && !hasRun(leaf)) onUnstarted?.({ ...leaf, task: leaf.task });
      const savable = leaves.filter((leaf) => hasRun(leaf) && hasFolder(leaf, omitted));
      yield* Map.groupBy(savable, downloadKey).values();
    }
  }

  async function save([leaves, [answer]]: WithTarball): Promise<void> {
    if (leaves[0] === undefined) return;
    const { task, path, output } = leaves[0];
    const isShared = sharesTarball(leaves[0]);
    const folder = isShared ? path.slice(0, -1).join("/") || "." : path.join("/");
    try {
      const place = join(directory, folder);
      // It rejects with the reason why the items of this pack are unknown.
      if (task.pack) await output?.();
      const { files, bytes, omissions } = await (isShared
        ? savePack(client, task, leaves, place, wanted)
        : saveOne(client, leaves[0], place, wanted, { folder, archive: answer?.archive }));
      sum.members += leaves.length;
      sum.files += files;
      sum.bytes += bytes;
      if (omissions !== undefined) omitted.addAll(below(folder, omissions));
    } catch (error) {
      omitUnavailable(omitted, leaves, error);
    }
    onProgress?.({ phase: "members", done: sum.members });
  }

  await eachAtOnce(withTarballs(client, downloads(), wanted), save);
  const tsv = rows.length > 0 ? `folder\tstate\titem\n${rows.join("")}` : undefined;
  await saveTable(join(directory, "items.tsv"), tsv);
  await saveTable(join(directory, itemsTableName), await table.text(client, wanted));
  const omissions = omitted.result();
  return { ...sum, leftOut: omissions?.count ?? 0, ...(omissions && { omissions }) };
}

function below(folder: string, omissions: Omissions): Omissions {
  if (folder === ".") return omissions;
  const named = omissions.named.map((one) => ({ ...one, path: `${folder}/${one.path}` }));
  return { ...omissions, named };
}

type WithTarball = readonly [leaves: readonly Member[], answers: readonly ReadAnswer[]];

/** The items that share the tarball of their pack take only one request anyway. */
function withTarballs(
  client: FileSource,
  downloads: AsyncIterable<readonly Member[]>,
  wanted: Wanted,
): AsyncIterable<WithTarball> {
  return readAhead(client, downloads, {
    route: "POST /results/archives",
    options: partOf(wanted),
    readsOf: ([leaf]) =>
      leaf === undefined || leaf.task.pack || sharesTarball(leaf)
        ? []
        : [{ id: leaf.task.id, item: leaf.item?.index }],
    weightOf: (leaves) => leaves.length,
    signal: wanted.signal,
  });
}

function downloadKey(leaf: Member): string {
  return sharesTarball(leaf) ? leaf.task.id : leaf.path.join("/");
}

/** With `maxParallel`, an array without packs launches a member only when its turn comes. */
async function launchedItems(client: FileSource, { group }: TaskView, pack: Leaf, wanted: Wanted) {
  const items = await itemsOf(client, pack, wanted.outputs);
  if (group?.kind !== "array" || group.maxParallel === null) return items;
  return items.filter(({ item }, place) => place === 0 || item?.attempt !== 0);
}

/** The tarball of a pack without inputs has all files of its items. */
function sharesTarball({ item }: Member): boolean {
  return item?.hasInputs === false;
}

/** Rethrows an error that concerns other members too. */
function omitUnavailable(omitted: OmissionList, leaves: readonly Member[], error: unknown): void {
  if (!isAboutMember(error)) throw error;
  for (const { path } of leaves)
    omitted.add({ path: `${path.join("/")}/`, reason: error.message, isLoss: true });
}

/** A step may have a name that Windows does not allow, such as `aux`. Its files are then a loss. */
function hasFolder({ path }: Member, omitted: OmissionList): boolean {
  const reason = whyUnsavable(path.join("/"));
  if (reason !== undefined) omitted.add({ path: `${path.join("/")}/`, reason, isLoss: true });
  return reason === undefined;
}

function hasRun({ task }: Member): boolean {
  return task.startedAt !== null;
}

const escapes: Readonly<Record<string, string>> = {
  "\\": "\\\\",
  "\t": "\\t",
  "\n": "\\n",
  "\r": "\\r",
};

/** A line of `items.tsv` for each item, which stays in its cell and is safe in a terminal. */
export function itemRow({ task, path }: Member, batch?: readonly Pick<TaskView, "item">[]): string {
  const lines = (batch ?? [task]).map(({ item }) => {
    const cell = (item ?? "").replaceAll(/[\\\t\n\r]/g, (one) => escapes[one] ?? one);
    return `${path.join("/")}\t${task.state}\t${escaped(cell)}\n`;
  });
  return lines.join("");
}

async function saveTable(place: string, text: string | undefined): Promise<void> {
  try {
    if (text !== undefined) await writeFile(place, text, { flag: "wx" });
  } catch (error) {
    const message = `cannot write ${place} (${whyUnusable(error)}); choose another directory.`;
    throw new BlanketError("DOWNLOAD_FAILED", message, { place }, error);
  }
}

/** The task of the step at `path`. An array has none, so it is returned as its run and its name. */
export async function findStep(
  client: FileSource,
  task: TaskView,
  path: readonly string[] = [],
): Promise<{ readonly task: TaskView; readonly step?: string }> {
  const [name, ...rest] = path;
  if (name === undefined) return { task };
  const run = task.id.slice(0, shortIdDigits);
  if (task.group?.kind !== "workflow") {
    throw invalidFlag("--step", name, `${run} has no steps; pass a workflow run`);
  }
  const steps = await client.steps(task.id);
  const step = steps.find((one) => one.name === name);
  if (step === undefined) {
    const names = steps.map((one) => one.name).join(", ");
    throw invalidFlag("--step", name, `${run} has no such step; use one of ${names}`);
  }
  if (step.task !== null) return findStep(client, await client.task(step.task), rest);
  if (step.counts === null) {
    const message = `the step ${name} is ${step.state} and has no files; see \`blanket show ${run}\`.`;
    throw new BlanketError("FILE_UNKNOWN", message, { step: name });
  }
  if (rest.length === 0) return { task, step: name };
  throw invalidFlag("--step", path.join("/"), `${name} is an array, so pass --step ${name}`);
}

export function lossText({ lost, named }: Omissions): string {
  if (named.filter(isLogLoss).length === lost)
    return `${countText(lost)} ${lost === 1 ? "log lacks" : "logs lack"} some output`;
  return `${countText(lost)} ${lost === 1 ? "file or directory was" : "files or directories were"} left out`;
}

/** @throws DOWNLOAD_FAILED if any content is missing */
export function refuseLosses(omissions: Omissions | undefined): void {
  if (omissions === undefined || omissions.lost === 0) return;
  const advice =
    lostLinks(omissions) > 0
      ? " What a link leads to is still on the task's node: have the task copy it, or exclude the link."
      : "";
  throw new BlanketError(
    "DOWNLOAD_FAILED",
    `the download is incomplete: ${lossText(omissions)}; the rest was saved.${advice}`,
    { lost: omissions.lost },
  );
}
