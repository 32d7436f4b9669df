import { BlanketError } from "../../core/errors.ts";
import type { Item } from "../../core/group/items.ts";
import type { NodeId } from "../../core/ids.ts";
import { batchItemsPath, batchRowsPath } from "../../core/spec/batch.ts";
import type { FileReference } from "../../core/spec/file-reference.ts";
import { hiddenValues } from "../../core/task-type/hidden-values.ts";
import { addressPasswords } from "../../core/task-type/mask.ts";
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
  assertNothingHidden(batch);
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

/** A single item is a variable, which views and logs mask. Nothing masks a list in a file. */
function assertNothingHidden(batch: readonly Item[]): void {
  for (const { text, variables } of batch) {
    const [name] =
      Object.entries({ ...variables, BLANKET_ITEM: text }).find(
        ([each, value]) =>
          addressPasswords(value).length + hiddenValues({ [each]: value }).length > 0,
      ) ?? [];
    if (name === undefined) continue;
    const place = name === "BLANKET_ITEM" ? "an item" : `the column ${name}`;
    const message = `${place} has a password or a key, which readers could see in a batch's files and logs; pass it with --secret, or rename a column that holds none.`;
    throw new BlanketError("FIELD_INVALID", message, { field: "array" });
  }
}
