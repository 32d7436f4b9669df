import type { FastifyInstance, FastifyRequest } from "fastify";

import { parseJson } from "../../contract/rest/json-text.ts";
import { BlanketError } from "../../core/errors.ts";
import { limits } from "../../core/limits.ts";
import { noRoom } from "../../core/output/large-files.ts";
import { createUploadPaths, type UploadPaths } from "../../core/output/upload-path.ts";
import { executableType, type FileReference } from "../../core/spec/file-reference.ts";
import type { SubmitControl } from "../../ports/control/submit.ts";
import type { ExpectedBlob } from "../../ports/files.ts";
import { decodeBody } from "./body.ts";
import {
  acceptForms,
  dataPart,
  type MultipartFile,
  type MultipartValue,
} from "./incoming/form-parts.ts";
import { controlFor } from "./incoming/restriction.ts";
import type { MeterBody } from "./memory/incomplete-bodies.ts";
import type { RouteDeps } from "./serve.ts";

/** A multipart submission whose files have been stored. */
export interface Upload {
  readonly data: unknown;
  readonly files: readonly FileReference[];
}

interface UploadDeps {
  readonly control: Pick<SubmitControl, "upload">;
  readonly uploadBytesMax: number;
}

const dataExample = `-F data='{"type": "bash_task"}'`;

export function acceptUploads(app: FastifyInstance, meter: MeterBody): void {
  const formLimits = {
    fieldSize: limits.bodyBytesMax,
    // Only a backstop for the parser: `storeFile` enforces the limits with better messages.
    files: limits.uploadFilesMax + 2,
    fields: limits.uploadFilesMax,
    parts: 2 * limits.uploadFilesMax,
  };
  acceptForms(app, formLimits, meter);
}

/**
 * Reads a multipart submission. The part `data`, a field or a file, holds the task's fields; every
 * other file part is stored under its field name. Parts may arrive in any order. If a later part
 * fails, the stored files are unreferenced and the next cleanup deletes them.
 *
 * @throws UPLOAD_INVALID, UPLOAD_TOO_LARGE, BODY_MALFORMED, BODY_TOO_LARGE
 */
export async function readUpload(request: FastifyRequest, deps: UploadDeps): Promise<Upload> {
  const paths = createUploadPaths();
  const files: FileReference[] = [];
  let data: { readonly value: unknown } | undefined;
  for await (const part of parsed(request.parts())) {
    if (part.fieldname === dataPart) {
      if (data !== undefined) {
        throw invalid(
          "the upload has two parts named data; to upload a file with that name, use -F ./data=@FILE.",
        );
      }
      data = { value: await readData(part) };
    } else {
      if (files.length >= limits.uploadFilesMax) throw tooManyFiles();
      files.push(await storeFile(request, part, paths, deps));
    }
  }
  if (data !== undefined) return { data: data.value, files };
  throw invalid(`the upload has no part named data; send the task's fields as ${dataExample}.`);
}

/** A file part that has not been read yet. */
export interface UploadPart {
  readonly name: string;
  readonly bytes: AsyncIterable<Uint8Array>;
}

/**
 * Reads a multipart body whose first part is `data`. The caller streams the files in order; they
 * are not stored.
 *
 * @throws UPLOAD_INVALID, BODY_MALFORMED, BODY_TOO_LARGE
 */
export async function dataFirst(
  request: FastifyRequest,
): Promise<{ readonly data: unknown; readonly files: AsyncIterable<UploadPart> }> {
  const parts = parsed(request.parts());
  const first = await parts.next();
  if (first.done === true || first.value.fieldname !== dataPart) {
    throw invalid("the first part must be data; send the files after it.");
  }
  return { data: await readData(first.value), files: filesOf(parts) };
}

async function* filesOf(
  parts: AsyncIterable<MultipartFile | MultipartValue>,
): AsyncGenerator<UploadPart> {
  for await (const part of parts) {
    if (part.type !== "file")
      throw invalid(`the part ${part.fieldname} is not a file; send it as a file part.`);
    yield { name: part.fieldname, bytes: parsed(part.file) };
  }
}

async function readData(part: MultipartFile | MultipartValue): Promise<unknown> {
  if (part.type === "file") {
    const chunks: Uint8Array[] = [];
    for await (const chunk of bounded(part.file, limits.bodyBytesMax, dataTooLarge)) {
      chunks.push(chunk);
    }
    return parseJson(decodeBody(Buffer.concat(chunks)), dataExample);
  }
  if (part.valueTruncated) throw dataTooLarge();
  return parseJson(part.value, dataExample);
}

async function storeFile(
  request: FastifyRequest,
  part: MultipartFile | MultipartValue,
  paths: UploadPaths,
  deps: UploadDeps,
): Promise<FileReference> {
  // The name `./data` allows a file named like the part with the task's fields.
  const path = paths.add(part.fieldname === `./${dataPart}` ? dataPart : part.fieldname);
  if (part.type !== "file") {
    throw invalid(
      `the form field ${JSON.stringify(path)} is not a file; use -F ${path}=@FILE for a file, and put the task's fields in data.`,
    );
  }
  const file = await storeUpload(request, path, part.file, deps);
  return part.mimetype === executableType ? { ...file, executable: true } : file;
}

/** @throws UPLOAD_INVALID, UPLOAD_TOO_LARGE */
export async function storeUpload(
  request: FastifyRequest,
  path: string,
  chunks: AsyncIterable<Uint8Array>,
  { control, uploadBytesMax }: UploadDeps,
  expected?: ExpectedBlob,
): Promise<FileReference> {
  const tooLarge = () => fileTooLarge(path, uploadBytesMax);
  const blob = await controlFor(request, control).upload(
    bounded(chunks, uploadBytesMax, tooLarge),
    expected,
  );
  return { path, ...blob };
}

/**
 * Rejects a file that is the whole body before it is read. `spareBytes` is the free disk space.
 * @throws UPLOAD_TOO_LARGE
 */
export function checkLength(
  { headers }: FastifyRequest,
  path: string,
  { uploadBytesMax, spareBytes }: Pick<RouteDeps<unknown>, "uploadBytesMax" | "spareBytes">,
): void {
  const length = Number(headers["content-length"]);
  if (length > uploadBytesMax) throw fileTooLarge(path, uploadBytesMax);
  const freeBytes = length >= limits.largeBytes ? spareBytes?.() : undefined;
  if (freeBytes !== undefined && length > freeBytes) throw noRoom("the node", length, freeBytes);
}

function fileTooLarge(path: string, bytesMax: number): BlanketError {
  return new BlanketError(
    "UPLOAD_TOO_LARGE",
    `the file ${path} is larger than ${sizeText(bytesMax)}; have the task download it instead.`,
    { path, bytesMax },
  );
}

/** Converts the multipart parser's errors that have no code to UPLOAD_INVALID. */
async function* parsed<T>(items: AsyncIterable<T>): AsyncGenerator<T> {
  try {
    yield* items;
  } catch (cause) {
    if (cause instanceof Error && "code" in cause) throw cause;
    throw new BlanketError(
      "UPLOAD_INVALID",
      "the upload is not valid multipart/form-data, or was interrupted; send it again.",
      {},
      cause,
    );
  }
}

async function* bounded(
  chunks: AsyncIterable<Uint8Array>,
  bytesMax: number,
  tooLarge: () => BlanketError,
): AsyncGenerator<Uint8Array> {
  let bytes = 0;
  for await (const chunk of parsed(chunks)) {
    bytes += chunk.length;
    if (bytes > bytesMax) throw tooLarge();
    yield chunk;
  }
}

function sizeText(bytes: number): string {
  const mib = bytes / 1_048_576;
  return mib >= 1 ? `${Math.floor(mib)} MiB` : `${bytes} bytes`;
}

function tooManyFiles(): BlanketError {
  return new BlanketError(
    "UPLOAD_TOO_LARGE",
    `an upload is limited to ${limits.uploadFilesMax} files; upload their directory with \`blanket run -f DIR\`.`,
    { filesMax: limits.uploadFilesMax },
  );
}

function dataTooLarge(): BlanketError {
  return new BlanketError(
    "BODY_TOO_LARGE",
    `the part data is larger than ${limits.bodyBytesMax / 1_024} KiB; send large content as a file (-f FILE, or -F name=@file with curl).`,
    { bytesMax: limits.bodyBytesMax },
  );
}

function invalid(sentence: string): BlanketError {
  return new BlanketError("UPLOAD_INVALID", sentence);
}
