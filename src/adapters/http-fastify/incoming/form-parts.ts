import type { IncomingMessage } from "node:http";
import { Readable } from "node:stream";

import {
  Busboy,
  type BusboyConfig,
  type BusboyFileStream,
  type BusboyHeaders,
  type BusboyInstance,
} from "@fastify/busboy";
import type { FastifyInstance } from "fastify";

import { BlanketError } from "../../../core/errors.ts";
import { limits } from "../../../core/limits.ts";
import { hasOwnBoundary } from "../../../core/output/part-name.ts";
import type { MeterBody } from "../memory/incomplete-bodies.ts";

export interface MultipartFile {
  readonly type: "file";
  readonly fieldname: string;
  readonly filename: string | undefined;
  readonly mimetype: string;
  /** Read this to its end before the next part. */
  readonly file: Readable;
}

export interface MultipartValue {
  readonly type: "field";
  readonly fieldname: string;
  readonly mimetype: string;
  readonly value: string;
  readonly valueTruncated: boolean;
}

/** The part that holds the task's fields. */
export const dataPart = "data";

type FormLimits = NonNullable<BusboyConfig["limits"]>;

declare module "fastify" {
  interface FastifyRequest {
    isMultipart(): boolean;
    /** Streams the parts of a multipart body. Call it at most once. */
    parts(): AsyncIterable<MultipartFile | MultipartValue>;
  }
}

/**
 * Leaves multipart bodies unread until a handler asks for their parts. Uses the parser directly,
 * because its fastify plugin rejects names such as `constructor`, which are valid file names.
 */
export function acceptForms(app: FastifyInstance, formLimits: FormLimits, meter: MeterBody): void {
  const forms = new WeakSet<IncomingMessage>();
  app.addContentTypeParser("multipart/form-data", (request, _payload, done) => {
    forms.add(request.raw);
    done(null);
  });
  app.decorateRequest("isMultipart", function () {
    return forms.has(this.raw);
  });
  app.decorateRequest("parts", function () {
    return readParts(this.raw, formLimits, meter);
  });
}

async function* readParts(
  request: IncomingMessage,
  formLimits: FormLimits,
  meter: MeterBody,
): AsyncGenerator<MultipartFile | MultipartValue> {
  const headers = request.headers as BusboyHeaders;
  const parser = Busboy({ headers, limits: formLimits });
  const nameOf = nameDecoder(headers["content-type"]);
  const parts = new Readable({ objectMode: true, read: () => undefined });
  const unread = new Set<Readable>();
  const fail = (error: unknown): void => {
    request.unpipe(parser);
    stopCounting();
    for (const stream of [parts, ...unread]) stream.destroy(error as Error);
  };
  const stopCounting = boundOverhead(request, parser, meter, fail);
  const failIfCut = (): void => {
    if (!request.readableEnded) fail(new Error("the request was interrupted"));
  };

  parser.on("file", (name, file, filename, _encoding, mimetype) => {
    unread.add(file);
    file.on("error", fail).once("end", () => unread.delete(file));
    parts.push({ type: "file", fieldname: nameOf(name), filename, mimetype, file });
  });
  parser.on("field", (name, value, _nameTruncated, valueTruncated, _encoding, mimetype) => {
    parts.push({ type: "field", fieldname: nameOf(name), mimetype, value, valueTruncated });
  });
  parser.on("partsLimit", () => fail(tooManyFiles()));
  parser.on("filesLimit", () => fail(tooManyFiles()));
  parser.on("fieldsLimit", () => fail(tooManyFields()));
  parser.on("error", fail).on("finish", () => parts.push(null));
  request.once("close", failIfCut).pipe(parser);
  if (request.destroyed) failIfCut();
  try {
    yield* parts;
  } finally {
    stopCounting();
  }
}

/**
 * Counts the bytes of a body that do not go to an uploaded file. The parser would read a field, a
 * header or a preamble of any size to its end. The count includes what the parser has not processed
 * yet, which is a few chunks. Returns a function that stops counting.
 */
function boundOverhead(
  request: IncomingMessage,
  parser: BusboyInstance,
  meter: MeterBody,
  fail: (error: unknown) => void,
): () => void {
  const files: BusboyFileStream[] = [];
  const share = meter(fail);
  let received = 0;
  let counted = 0;
  const onData = (chunk: Uint8Array): void => {
    const overhead = files.reduce((rest, { bytesRead }) => rest - bytesRead, received);
    received += chunk.length;
    if (overhead > limits.formOverheadBytesMax) return fail(tooMuchOverhead());
    share.add(overhead + chunk.length - counted);
    counted = overhead + chunk.length;
  };
  // `data` is held in memory even if it is sent as a file.
  parser.on("file", (name, file) => {
    if (name !== dataPart) files.push(file);
  });
  request.on("data", onData);
  return () => {
    request.off("data", onData);
    share.release();
  };
}

function tooMuchOverhead(): BlanketError {
  const bytesMax = limits.formOverheadBytesMax;
  return new BlanketError(
    "BODY_TOO_LARGE",
    `the form fields and headers of the upload exceed ${bytesMax / 1_048_576} MiB; send large content as a file (-f FILE, or -F name=@file with curl).`,
    { bytesMax },
  );
}

/**
 * curl and browsers percent-encode `"`, CR and LF in a part's name, and nothing else (WHATWG HTML,
 * "multipart/form-data encoding algorithm"). Blanket's client, which the boundary identifies,
 * escapes with backslashes instead, so a `%22` from it is part of the name.
 */
function nameDecoder(contentType: string): (name: string | undefined) => string {
  if (hasOwnBoundary(contentType)) return (name = "") => name;
  return (name = "") => name.replaceAll(/%(?:22|0D|0A)/g, decodeURIComponent);
}

function tooManyFiles(): BlanketError {
  return new BlanketError(
    "UPLOAD_TOO_LARGE",
    `an upload is limited to ${limits.uploadFilesMax} files; pack them into one archive.`,
    { filesMax: limits.uploadFilesMax },
  );
}

function tooManyFields(): BlanketError {
  return new BlanketError(
    "UPLOAD_INVALID",
    "the upload has too many form fields; send only the field data and file parts.",
  );
}
