import type { FastifyInstance } from "fastify";
import { type Static, Type } from "typebox";

import { parseUserFields } from "../../../contract/rest/user-fields.ts";
import { copyBlobs, findMissingBlobs, putBlob, Uploads } from "../../../contract/routes/blobs.ts";
import { BlanketError } from "../../../core/errors.ts";
import { limits } from "../../../core/limits.ts";
import { createUploadPaths } from "../../../core/output/upload-path.ts";
import type { FileReference } from "../../../core/spec/file-reference.ts";
import type { SubmitControl } from "../../../ports/control/submit.ts";
import { controlFor } from "../incoming/restriction.ts";
import { rawBody, serveRawBodies } from "../raw-body.ts";
import { serve, type RouteDeps } from "../serve.ts";
import { checkLength, storeUpload } from "../upload.ts";
import { createBodyCheck } from "../validation.ts";

type Deps = RouteDeps<
  Pick<SubmitControl, "upload" | "receivedBytes" | "findUploads" | "copyUploads" | "keepsGit">
>;

export async function serveBlobs(app: FastifyInstance, deps: Deps): Promise<void> {
  serve(app, findMissingBlobs, async (request) => {
    const { blobs } = request.body;
    const control = controlFor(request, deps.control);
    const sizes = await control.findUploads(blobs);
    const missing = [...new Set(blobs)].filter((sha256) => !sizes.has(sha256));
    const begun = missing.map((sha256) => [sha256, control.receivedBytes(sha256)] as const);
    const received = Object.fromEntries(begun.filter(([, bytes]) => bytes > 0));
    const keepsGit = deps.control.keepsGit();
    return { missing, bytesMax: deps.uploadBytesMax, received, keepsTimes: true, keepsGit };
  });
  serve(app, copyBlobs, (request) => {
    const { blobs, type, tags = [], ...fields } = request.body;
    const task = type === undefined ? undefined : { ...parseUserFields(fields), type, tags };
    return controlFor(request, deps.control).copyUploads({ blobs, task });
  });
  await serveRawBodies(app, (scope) => {
    serve(scope, putBlob, async (request) => {
      const expected = request.params.sha256;
      if (!/^[0-9a-f]{64}$/.test(expected)) {
        throw invalid("the path must end in a SHA-256 of 64 lower-case hexadecimal digits.");
      }
      checkLength(request, expected, deps);
      const { offset = 0 } = request.query;
      const length = offset + Number(request.headers["content-length"]);
      const large = { sha256: expected, offset, sizeBytes: length || undefined };
      const resumable = offset > 0 || length >= limits.largeBytes ? large : undefined;
      const { sha256, sizeBytes } = await storeUpload(
        request,
        expected,
        rawBody(request),
        deps,
        resumable,
      );
      if (sha256 === expected) return { sha256, sizeBytes };
      throw invalid(
        `the body has the SHA-256 ${sha256}, not ${expected}; check whether the file changed, and send it as the whole body.`,
      );
    });
  });
}

const checkUploads = createBodyCheck(Type.Object({ uploads: Type.Optional(Uploads) }));

/**
 * All uploads of a submission or an edit: those that its validated `body` lists, then the files of
 * its multipart `parts`.
 * @throws UPLOAD_INVALID, UPLOAD_TOO_LARGE
 */
export async function allUploads(
  control: Pick<SubmitControl, "findUploads">,
  body: unknown,
  parts: readonly FileReference[] = [],
): Promise<readonly FileReference[]> {
  if (!listsUploads(body)) return parts;
  const { uploads = [] } = checkUploads(body);
  const lists = new Map(uploads.flatMap(({ path, times }) => (times ? [[path, times]] : [])));
  if (uploads.length + lists.size + parts.length > limits.uploadFilesMax) {
    const filesMax = limits.uploadFilesMax;
    const message = `a task can have at most ${filesMax} uploads; upload their directory instead.`;
    throw new BlanketError("UPLOAD_TOO_LARGE", message, { filesMax });
  }
  const paths = createUploadPaths();
  for (const { path } of parts) paths.add(path);
  for (const upload of uploads) {
    assertFieldsFit(upload);
    if (upload.unpack === true) paths.addTree(upload.path);
    else paths.add(upload.path);
  }
  const commits = new Map(uploads.flatMap(({ path, git }) => (git ? [[path, { git }]] : [])));
  const named = [
    ...uploads.map(({ path, sha256, unpack, executable, modifiedAt, ...upload }): Unsized => ({
      path,
      sha256,
      ...(unpack && { unpack }),
      ...(executable && { executable }),
      ...(upload.private && { private: true }),
      ...(modifiedAt !== undefined && { modifiedAt }),
      ...(upload.git && !lists.has(path) && { git: upload.git }),
    })),
    // A step that uses only some parts of a tree still gets its list.
    ...Array.from(lists, ([path, sha256]): Unsized => ({
      path,
      sha256,
      isTimes: true,
      ...commits.get(path),
    })),
  ];
  const hashes = named.map(({ sha256 }) => sha256);
  const sizes = await control.findUploads(hashes, true);
  const listed = named.map(({ path, sha256, ...rest }): FileReference => {
    const sizeBytes = sizes.get(sha256);
    if (sizeBytes !== undefined) return { path, sha256, sizeBytes, ...rest };
    const what = rest.isTimes ? "list of times" : "content";
    throw invalid(`the ${what} of ${path} has not been uploaded; PUT it to /blob/${sha256}.`);
  });
  return [...listed, ...parts];
}

type Unsized = Omit<FileReference, "sizeBytes">;

function assertFieldsFit({
  path,
  unpack,
  executable,
  modifiedAt,
  times,
}: Static<typeof Uploads>[number]): void {
  if (unpack === true && executable === true)
    throw invalid(`${path} has both unpack and executable; set the bits inside the tar file.`);
  if (unpack === true && modifiedAt !== undefined)
    throw invalid(`${path} has both unpack and modifiedAt; use times for a directory.`);
  if (unpack !== true && times !== undefined)
    throw invalid(`${path} has times without unpack; use modifiedAt for a single file.`);
}

function listsUploads(body: unknown): boolean {
  return typeof body === "object" && body !== null && "uploads" in body && body.uploads !== null;
}

function invalid(sentence: string): BlanketError {
  return new BlanketError("UPLOAD_INVALID", sentence);
}
