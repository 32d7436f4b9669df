import { writeFile } from "node:fs/promises";
import { join } from "node:path";

import { whyUnusable } from "../../archive/make-directory.ts";
import { createOmissionList } from "../../archive/omissions.ts";
import type { Unpacked } from "../../archive/unpack.ts";
import type { Client } from "../../client/client.ts";
import { BlanketError } from "../../core/errors.ts";
import type { TaskView } from "../../core/task/task-view.ts";
import { counted } from "../../present/count.ts";
import { fetchArchive } from "../actions/download.ts";
import { makeEmptyDirectory, removeDownload, saveDirectory } from "../actions/save-archive.ts";
import { escaped } from "../present/escape.ts";
import { shortId } from "../present/short-id.ts";
import { createProgress } from "../terminal/progress.ts";
import type { LocalCopies } from "../uploads/local-copies.ts";
import { createUnstarted, isAboutMember } from "./absences.ts";
import { leavesOf, type Leaf } from "./members.ts";
import { eachAtOnce } from "./requests.ts";

export interface SavedGroup extends Unpacked {
  /** The number of folders, one for each member that has files. */
  readonly members: number;
}

export interface Wanted {
  /** Only the members of this array step. Their folders leave out its name. */
  readonly step?: string | undefined;
  /** Only declared outputs. */
  readonly outputs?: boolean | undefined;
  /** Only what each member created or changed. */
  readonly changed?: boolean | undefined;
  readonly copies?: LocalCopies;
}

/**
 * Downloads each member's directory into a folder of its own, inside a new or empty `directory`. A
 * member whose files are unavailable counts as an omission that is a loss.
 * @throws COMMAND_INVALID, DOWNLOAD_FAILED
 */
export async function saveGroup(
  client: Client,
  group: TaskView,
  directory: string,
  { step, outputs, changed = false, copies }: Wanted = {},
): Promise<SavedGroup> {
  const isThere = await makeEmptyDirectory(directory);
  const progress = createProgress();
  const omitted = createOmissionList();
  const sum = { members: 0, files: 0, bytes: 0 };
  const unstarted = createUnstarted();
  const rows: string[] = [];

  async function save({ task, path: whole }: Leaf): Promise<void> {
    const path = step === undefined ? whole : whole.slice(1);
    if (group.group?.kind === "array" || task.index !== null) rows.push(itemRow({ task, path }));
    const only = outputs === true ? task.outputs : undefined;
    if (only?.length === 0) return;
    if (task.startedAt === null) return unstarted.add({ task, path });
    const folder = path.join("/");
    try {
      const ask = async () =>
        (await fetchArchive(client, task.id, undefined, { changed, have: copies?.have ?? [] }))
          .bytes;
      const { files, bytes, omissions } = await saveDirectory(
        ask,
        join(directory, folder),
        only,
        (entries) => copies?.complete(entries, task.id, folder) ?? entries,
      );
      sum.members += 1;
      sum.files += files;
      sum.bytes += bytes;
      if (omissions !== undefined) {
        const named = omissions.named.map((one) => ({ ...one, path: `${folder}/${one.path}` }));
        omitted.addAll({ ...omissions, named });
      }
    } catch (error) {
      if (!isAboutMember(error)) throw error;
      omitted.add({ path: `${folder}/`, reason: error.message, isLoss: true });
    }
    progress.tell(`${shortId(group.id)}: saved ${counted(sum.members, "member")}`);
  }

  try {
    await eachAtOnce(leavesOf(client, group, { filter: { step } }), save);
    if (rows.length > 0) await saveItems(join(directory, "items.tsv"), rows);
  } catch (error) {
    await removeDownload(directory, isThere);
    throw error;
  } finally {
    progress.end();
  }
  unstarted.report("files", step === undefined ? group : undefined);
  const omissions = omitted.result();
  return { ...sum, leftOut: omissions?.count ?? 0, ...(omissions && { omissions }) };
}

const escapes: Readonly<Record<string, string>> = {
  "\\": "\\\\",
  "\t": "\\t",
  "\n": "\\n",
  "\r": "\\r",
};

/** A line of `items.tsv`. The item stays in its cell, and is safe to print in a terminal. */
export function itemRow({ task, path }: Leaf): string {
  const item = (task.item ?? "").replaceAll(/[\\\t\n\r]/g, (one) => escapes[one] ?? one);
  return `${path.join("/")}\t${task.state}\t${escaped(item)}\n`;
}

async function saveItems(place: string, rows: readonly string[]): Promise<void> {
  try {
    await writeFile(place, `folder\tstate\titem\n${rows.join("")}`, { flag: "wx" });
  } catch (error) {
    const message = `cannot write ${place} (${whyUnusable(error)}); choose another directory.`;
    throw new BlanketError("DOWNLOAD_FAILED", message, { place }, error);
  }
}
