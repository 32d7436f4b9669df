import { assertNothingHidden } from "../../core/group/batch/refusals.ts";
import type { Item } from "../../core/group/items.ts";
import type { NodeId } from "../../core/ids.ts";
import { batchItemsPath, batchRowsPath } from "../../core/spec/batch.ts";
import type { FileReference } from "../../core/spec/file-reference.ts";
import { storeText } from "../files/blob-text.ts";
import { copyToQuorum, type InputsDeps, listedIfMany } from "./inputs.ts";

/**
 * The files of a batch's items, and those that list them for its command.
 * @throws NODE_AWAY, FIELD_INVALID
 */
export async function batchFiles(
  deps: InputsDeps,
  batch: readonly Item[],
  voters: readonly NodeId[],
): Promise<readonly FileReference[]> {
  for (const item of batch) assertNothingHidden(item);
  const texts = new Map([[batchItemsPath, batch.map(({ text }) => `${text}\0`).join("")]]);
  if (Object.keys(batch[0]?.variables ?? {}).length > 0)
    texts.set(batchRowsPath, batch.map((item) => `${JSON.stringify(item.variables)}\n`).join(""));
  const lists: FileReference[] = [];
  for (const [path, text] of texts) {
    const { sha256, sizeBytes } = await storeText(deps.ports, text);
    lists.push({ path, sha256, sizeBytes });
  }
  await copyToQuorum(deps, lists, voters);
  const own = batch.flatMap(({ file }) => file ?? []);
  return [...(await listedIfMany(deps, own, voters)), ...lists];
}
