import { isUtf8 } from "node:buffer";

import type { FetchedFile } from "../../client/files/results.ts";
import { orStoredOutputs } from "../../client/files/stored-outputs.ts";
import { limits } from "../../core/limits.ts";
import { logLossText } from "../../core/log/loss.ts";
import { refusePrivate } from "../actions/task-ids.ts";
import { ofAttempt, type OfAttempt } from "./output-tools.ts";
import {
  choose,
  compact,
  firstLines,
  type Image,
  inputOf,
  refuse,
  room,
  text,
  type Tool,
  whole,
} from "./tool.ts";

export const files: Tool<OfAttempt & { path?: string; offset?: number }> = {
  name: "files",
  description: "List a directory, or read a text file or an image, in a task's working directory.",
  annotations: { readOnlyHint: true },
  inputSchema: inputOf(
    {
      ...ofAttempt,
      path: text("A relative path. Default: the top directory."),
      offset: whole("The bytes of a file, or the entries of a directory, to skip."),
    },
    "id",
  ),
  async run({ client }, { id: word, index, attempt, path: given = "", offset = 0 }) {
    // A proxy would resolve "..", and so reach other routes with the token.
    if (given.split("/").includes("..")) refuse('path must stay in the directory; remove "..".');
    const path = given.replace(/^\.(?:\/|$)/, "");
    const { task, item } = await choose(client, await client.task(word), index);
    const { id, group } = task;
    refusePrivate(task);
    if (group) refuse(`${id} is a group; call list with group for its members.`);
    return orStoredOutputs(true, async (outputs): Promise<string | Image> => {
      const file = await client.resultFile(id, path, attempt, outputs, item);
      const gaps = file?.losses.map((loss) => `[incomplete: ${logLossText(loss)}]\n`) ?? [];
      if (file !== undefined) {
        // Reading the first response also closes it.
        const start = await firstBytes(file, room);
        const mimeType = imageTypeOf(start);
        if (mimeType !== undefined) return readImage(file, start, mimeType);
        return gaps.join("") + (await readPart(file, start, offset));
      }
      const { entries, isCut } = await client.resultDirectory(id, path, attempt, outputs, item);
      const lines = entries.slice(offset).map(compact);
      if (isCut) lines.push(`[cut: the node lists only ${entries.length} entries]`);
      const note = outputs ? "[the directory is unavailable; these are only its outputs]\n" : "";
      return note + (await firstLines(lines, (shown) => `pass the offset ${offset + shown}`));
    });
  },
};

/** The formats that models take, by their first bytes. */
const imageTypes: Readonly<Record<string, RegExp>> = {
  "image/png": /^89504e470d0a1a0a/,
  "image/jpeg": /^ffd8ff/,
  "image/gif": /^474946383[79]61/,
  "image/webp": /^52494646.{8}57454250/,
};

function imageTypeOf(start: Buffer): string | undefined {
  const hex = start.toString("hex", 0, 12);
  return Object.entries(imageTypes).find(([, magic]) => magic.test(hex))?.[0];
}

async function readImage(file: FetchedFile, start: Buffer, mimeType: string): Promise<Image> {
  const { sizeBytes } = file;
  const bytesMax = limits.toolImageBytesMax;
  if (sizeBytes > bytesMax)
    refuse(`the image has ${sizeBytes} bytes, but the limit is ${bytesMax}; save a smaller one.`);
  const isWhole = start.length >= sizeBytes;
  const rest = isWhole ? [] : [await firstBytes(await file.rest(start.length), bytesMax)];
  return { data: Buffer.concat([start, ...rest]).toString("base64"), mimeType };
}

async function readPart(file: FetchedFile, start: Buffer, offset: number): Promise<string> {
  const { sizeBytes } = file;
  if (offset >= sizeBytes) return `[the file has ${sizeBytes} bytes]`;
  const bytes = offset === 0 ? start : await firstBytes(await file.rest(offset), room);
  let end = Math.min(bytes.length, room);
  // Cut before a character, not between its bytes.
  while (end > room - 3 && (bytes[end] ?? 0) >> 6 === 0b10) end -= 1;
  const part = bytes.subarray(0, end);
  if (part.includes(0))
    refuse(
      `this is a binary file of ${sizeBytes} bytes; have a task convert it to text or to a PNG image.`,
    );
  const replaced = isUtf8(part) ? "" : "\n[bytes that are not UTF-8 were replaced]";
  const more = `\n[cut: the file has ${sizeBytes} bytes; pass the offset ${offset + end}]`;
  return part.toString() + replaced + (end < bytes.length ? more : "");
}

/** More than `count` bytes, if there are that many. */
async function firstBytes(chunks: AsyncIterable<Uint8Array>, count: number): Promise<Buffer> {
  let bytes = Buffer.alloc(0);
  for await (const chunk of chunks) {
    bytes = Buffer.concat([bytes, chunk]);
    if (bytes.length > count) break;
  }
  return bytes;
}
