import { join } from "node:path";

import { createOmissionList } from "../../archive/omissions.ts";
import type { Unpacked } from "../../archive/unpack.ts";
import type { Client } from "../../client/client.ts";
import type { TaskView } from "../../core/task/task-view.ts";
import { makeEmptyDirectory, removeDownload, saveDirectory } from "../actions/save-archive.ts";
import { countText } from "../present/count.ts";
import { counted } from "../present/removal.ts";
import { shortId } from "../present/short-id.ts";
import { createProgress } from "../terminal/progress.ts";
import { say } from "../terminal/terminal.ts";
import { memberLabel } from "./failures.ts";
import { isAboutMember } from "./logs.ts";
import { leavesOf, type Leaf } from "./members.ts";
import { eachAtOnce } from "./requests.ts";

export interface SavedGroup extends Unpacked {
  /** The number of folders, one for each member that has files. */
  readonly members: number;
}

const namedMax = 5;

/**
 * Downloads each member's directory into a folder of its own, inside a new or empty `directory`. A
 * member whose files are unavailable counts as an omission that is a loss.
 * @throws COMMAND_INVALID, DOWNLOAD_FAILED
 */
export async function saveGroup(
  client: Client,
  group: TaskView,
  directory: string,
): Promise<SavedGroup> {
  const isThere = await makeEmptyDirectory(directory);
  const progress = createProgress();
  const omitted = createOmissionList();
  const sum = { members: 0, files: 0, bytes: 0 };
  const unstarted = { count: 0, named: [] as string[] };

  async function save({ task, path }: Leaf): Promise<void> {
    if (task.startedAt === null) {
      if (++unstarted.count <= namedMax) unstarted.named.push(memberLabel(task, path));
      return;
    }
    const folder = path.join("/");
    try {
      const ask = async () => (await client.archive(task.id)).bytes;
      const { files, bytes, omissions } = await saveDirectory(ask, join(directory, folder));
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
    await eachAtOnce(leavesOf(client, group), save);
  } catch (error) {
    await removeDownload(directory, isThere);
    throw error;
  } finally {
    progress.end();
  }
  sayUnstarted(group, unstarted.count, unstarted.named);
  const omissions = omitted.result();
  return { ...sum, leftOut: omissions?.count ?? 0, ...(omissions && { omissions }) };
}

/** `count` members have a record but never started. The group's counts include the unlaunched. */
function sayUnstarted({ group }: TaskView, count: number, named: readonly string[]): void {
  if (count > 0) {
    const more = count > named.length ? ` and ${countText(count - named.length)} more` : "";
    say(`no files from ${counted(count, "member")} that did not start: ${named.join(", ")}${more}`);
  }
  if (group && group.skipped + group.waiting > 0) {
    say(
      `${counted(group.skipped + group.waiting, group.kind === "array" ? "member" : "step")} of ${countText(group.total)} did not run${group.waiting > 0 ? " yet" : ""}`,
    );
  }
}
