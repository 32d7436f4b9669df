import { createReadStream, rmSync } from "node:fs";
import { mkdtemp, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { extname, join } from "node:path";

import type { Client } from "../../client/client.ts";
import type { UploadFile } from "../../client/multipart.ts";
import type { NewArray, NewTask } from "../../client/submit.ts";
import { bytesText } from "../../core/bytes.ts";
import { BlanketError } from "../../core/errors.ts";
import { limits } from "../../core/limits.ts";
import { invalidFlag } from "../flags/read-flag.ts";
import { readUpload } from "../flags/task-flags.ts";
import { stdinFile } from "../flags/user-fields.ts";
import { say } from "../terminal/terminal.ts";
import { whyUnreadable } from "../uploads/local-file.ts";
import { checkItems } from "./check-items.ts";
import type { GroupFlags } from "./flags.ts";
import { uploadItems } from "./upload-items.ts";

type EachFlags = GroupFlags & {
  readonly file?: readonly string[] | undefined;
  readonly quiet?: boolean | undefined;
};

/**
 * Prepares the file of `--each`, and calls `submit` with the upload and the array's field for it.
 * @throws COMMAND_INVALID, UPLOAD_INVALID, UPLOAD_TOO_LARGE
 */
export async function withEachFile<T>(
  client: Client,
  task: NewTask,
  each: string,
  flags: EachFlags,
  submit: (items: NewArray, file: UploadFile) => Promise<T>,
): Promise<T> {
  const others = (flags.file ?? []).map(readUpload);
  if (flags.stdin === true) others.push({ path: "-", destination: stdinFile });
  const given = await readInput(each);
  const isUploads = flags["upload-items"] === true;
  const name = each === "-" ? "stdin" : each;
  const variables = isUploads ? undefined : await checkItems(client, task, given, name);
  if (variables !== undefined && flags.quiet !== true) say(variables);
  const content = isUploads ? await uploadItems(client, given, name, others) : given;
  const destination = freePath(isUploads ? ".sha256" : extensionOf(each), others);
  // An upload is read twice, which a pipe does not allow.
  const directory = await mkdtemp(join(tmpdir(), "blanket-items-"));
  try {
    const path = join(directory, "items");
    await writeFile(path, content);
    const items = isUploads ? { uploads: destination } : { each: destination };
    return await submit(items, { path, destination });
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
function extensionOf(path: string): string {
  return /^\.\w{1,16}$/.exec(extname(path))?.[0] ?? "";
}

/** Not random, because a submission that is repeated with its key must have the same uploads. */
function freePath(extension: string, others: readonly UploadFile[]): string {
  const taken = new Set(others.map(({ destination }) => destination.split("/", 1)[0]));
  let name = "blanket-items";
  while (taken.has(name + extension)) name += "_";
  return name + extension;
}
