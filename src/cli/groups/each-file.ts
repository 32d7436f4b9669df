import { createReadStream, rmSync } from "node:fs";
import { mkdtemp, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { extname, join } from "node:path";

import type { Client } from "../../client/client.ts";
import type { UploadFile } from "../../client/multipart.ts";
import type { NewArray, NewTask } from "../../client/submit.ts";
import { whyUnreadable } from "../../client/uploads/local-file.ts";
import { readUploads } from "../../client/uploads/upload-word.ts";
import { bytesText } from "../../core/bytes.ts";
import { BlanketError } from "../../core/errors.ts";
import { checkedItemsName } from "../../core/group/item-doubts.ts";
import { formatOfPath, readItemFile } from "../../core/group/item-file.ts";
import { readTable, type ItemTable } from "../../core/group/item-table.ts";
import { decodeItemText } from "../../core/group/item-text.ts";
import type { Items } from "../../core/group/items.ts";
import { limits } from "../../core/limits.ts";
import type { ItemFormat } from "../../core/spec/array.ts";
import { invalidFlag } from "../flags/read-flag.ts";
import { stdinFile } from "../flags/user-fields.ts";
import { say } from "../terminal/terminal.ts";
import { checkFormat, checkItems } from "./check-items.ts";
import { readEachFormat, type GroupFlags } from "./flags.ts";
import { uploadItems } from "./upload-items.ts";

type EachFlags = GroupFlags & {
  readonly file?: readonly string[] | undefined;
  readonly quiet?: boolean | undefined;
};

/** The file of `--each`, read as the node will read it. */
export interface EachFile {
  /** As the user knows it. */
  readonly name: string;
  readonly bytes: Uint8Array;
  readonly items: Items;
  /** Set if it is a table. */
  readonly table: ItemTable | undefined;
  readonly isUploads: boolean;
}

/** Also reports its variables. @throws COMMAND_INVALID, FIELD_INVALID */
export async function readEachFile(
  client: Pick<Client, "taskType">,
  task: Pick<NewTask, "type" | "environment">,
  each: string,
  flags: EachFlags,
): Promise<EachFile> {
  const format = readEachFormat(flags);
  const name = each === "-" ? "stdin" : each;
  const bytes = await readInput(each);
  const table = format === "table" ? readTable(decodeItemText(bytes, name)) : undefined;
  const items = table ?? readItemFile(bytes, "lines", name);
  const variables = table && (await checkItems(client, task, table, name));
  const isUploads = flags["upload-items"] === true;
  const isGuessed = flags["each-format"] === undefined && !isUploads;
  if (isGuessed) await checkFormat(client, task, { name, items, table }, flags.typeDocument);
  if (variables !== undefined && flags.quiet !== true) say(variables);
  return { name, bytes, items, table, isUploads };
}

/**
 * Prepares the file of `--each`, and calls `submit` with the upload and the array's field for it.
 * @throws COMMAND_INVALID, UPLOAD_INVALID, UPLOAD_TOO_LARGE
 */
export async function withEachFile<T>(
  client: Client,
  { name, bytes, table, isUploads }: EachFile,
  flags: EachFlags,
  submit: (items: NewArray, file: UploadFile) => Promise<T>,
): Promise<T> {
  const others = [...readUploads(flags.file)];
  if (flags.stdin === true) others.push({ path: "-", destination: stdinFile });
  const { content, mode } = isUploads
    ? await uploadItems(client, bytes, name, others)
    : { content: bytes, mode: 0o644 };
  const extension = extensionOf(name, table ? "table" : "lines");
  const destination = freePath(isUploads ? ".sha256" : extension, others);
  // An upload is read twice, which a pipe does not allow.
  const directory = await mkdtemp(join(tmpdir(), "blanket-items-"));
  try {
    const path = join(directory, "items");
    await writeFile(path, content, { mode });
    const items = isUploads ? { uploads: destination } : { each: destination };
    return await submit(items, { path, destination, isUndated: true });
  } catch (error) {
    // The node knows the file only by the name of the upload.
    if (!(error instanceof BlanketError) || error.code !== "FIELD_INVALID") throw error;
    const message = error.message.replaceAll(destination, () => name);
    throw new BlanketError(error.code, message, error.details, error);
  } finally {
    rmSync(directory, { recursive: true, force: true });
  }
}

async function readInput(each: string): Promise<Uint8Array> {
  if (each === "-" && process.stdin.isTTY) say("type one item on each line, and end with Ctrl-D");
  const chunks: Uint8Array[] = [];
  let sizeBytes = 0;
  try {
    for await (const chunk of each === "-" ? process.stdin : createReadStream(each)) {
      chunks.push(chunk as Uint8Array);
      sizeBytes += (chunk as Uint8Array).length;
      if (sizeBytes > limits.itemsBytesMax) break;
    }
  } catch (error) {
    const why = whyUnreadable(error).replace("EISDIR", "it is a directory");
    throw invalidFlag("--each", each, `cannot read it (${why}); pass a file of items, or -`);
  }
  if (sizeBytes <= limits.itemsBytesMax) return Buffer.concat(chunks);
  const advice = `it is larger than ${bytesText(limits.itemsBytesMax)}, so split it`;
  throw invalidFlag("--each", each, advice);
}

/** The node chooses the format by the extension. */
function extensionOf(path: string, format: ItemFormat): string {
  if (formatOfPath(path) !== format) return format === "table" ? ".csv" : ".txt";
  return /^\.\w{1,16}$/.exec(extname(path))?.[0] ?? "";
}

/** Not random, because a submission that is repeated with its key must have the same uploads. */
function freePath(extension: string, others: readonly UploadFile[]): string {
  const taken = new Set(others.map(({ destination }) => destination.split("/", 1)[0]));
  let name = checkedItemsName;
  while (taken.has(name + extension)) name += "_";
  return name + extension;
}
