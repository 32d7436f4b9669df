import { Type } from "typebox";

import { limits } from "../../core/limits.ts";
import { commitPattern } from "../../core/spec/git-state.ts";
import type { Route } from "../rest/route.ts";
import { submitProperties } from "../rest/user-fields.ts";
import { plainBody } from "./shared.ts";

const exampleContent = "frogs,5\n";
const exampleSha256 = "ef2d542423cd092ea3a1426607b42606d55bcc1751cb4734f957128323a42875";

const Sha256 = Type.String({
  pattern: "^[0-9a-f]{64}$",
  description: "The SHA-256 of the content, as 64 lower-case hexadecimal digits.",
  examples: [exampleSha256],
});

export const GitState = Type.Object(
  {
    commit: Type.String({
      pattern: commitPattern,
      examples: ["9fceb02d0ae598e95dc970b74767f19372d61af8"],
    }),
    isModified: Type.Optional(Type.Boolean({ description: "The files differ from the commit." })),
  },
  {
    additionalProperties: false,
    description: "The Git commit that the upload came from. Set it on one part of a directory.",
  },
);

/** The field `uploads` of a submission or an edit. */
export const Uploads = Type.Array(
  Type.Object(
    {
      path: Type.String({
        description: "Relative to the task's directory. With `unpack`, `.` is that directory.",
        examples: ["in/data.csv"],
      }),
      sha256: Sha256,
      unpack: Type.Optional(
        Type.Boolean({ description: "The blob is an uncompressed tar file to unpack at `path`." }),
      ),
      executable: Type.Optional(Type.Boolean({ description: "Make the file executable." })),
      private: Type.Optional(
        Type.Boolean({
          description:
            "Let only the file's owner read it. With `unpack`, require nodes that keep the modes in the tar file.",
        }),
      ),
      modifiedAt: Type.Optional(
        Type.Integer({
          minimum: 0,
          maximum: 1e15 - 1,
          description: "The modification time of a single file, in Unix milliseconds.",
        }),
      ),
      times: Type.Optional(
        Type.String({
          pattern: "^[0-9a-f]{64}$",
          description:
            "With `unpack`: the SHA-256 of a blob with the modification times for all parts at `path`, as `find -printf '%T@ %P\\0' | gzip` writes them. It counts as one upload.",
        }),
      ),
      git: Type.Optional(GitState),
    },
    { additionalProperties: false, title: "Upload" },
  ),
  {
    maxItems: limits.uploadFilesMax,
    description: "Files and directories whose content was sent with `PUT /blob/{sha256}`.",
    examples: [[]],
  },
);

const BlobList = Type.Object(
  { blobs: Type.Array(Sha256, { maxItems: limits.uploadFilesMax }) },
  { additionalProperties: false, examples: [{ blobs: [exampleSha256] }] },
);

export const findMissingBlobs = {
  method: "POST",
  path: "/blob/missing",
  scope: "submit",
  isForRestricted: true,
  summary: "Find out which blobs must be uploaded. The node keeps the others for an hour.",
  body: BlobList,
  answers: {
    200: Type.Object({
      missing: Type.Array(Sha256, { description: "The blobs that the cluster does not have." }),
      bytesMax: Type.Integer({
        description: "The size limit for one blob on this node.",
        examples: [limits.uploadBytesMax],
      }),
      received: Type.Record(Type.String(), Type.Integer(), {
        description: "The bytes that the node has of each missing blob whose upload broke off.",
        examples: [{}],
      }),
      keepsGit: Type.Boolean({ description: "All nodes accept `git` in uploads." }),
      keepsTimes: Type.Boolean({
        description: "The node accepts `modifiedAt` and `times` in uploads.",
      }),
    }),
  },
} as const satisfies Route;

export const putBlob = {
  method: "PUT",
  path: "/blob/:sha256",
  scope: "submit",
  isForRestricted: true,
  summary: "Upload content by its SHA-256. It is deleted unless a task uses it within an hour.",
  params: Type.Object({ sha256: Sha256 }),
  query: Type.Object({
    offset: Type.Optional(
      Type.Integer({
        minimum: 0,
        description:
          "Continues an upload of 8 MiB or more: the body starts at this byte. Take it from `received`.",
      }),
    ),
  }),
  body: plainBody("application/octet-stream", "The content.", exampleContent),
  answers: { 200: Type.Object({ sha256: Sha256, sizeBytes: Type.Integer({ examples: [8] }) }) },
  errors: ["UPLOAD_INVALID", "UPLOAD_TOO_LARGE"],
} as const satisfies Route;

export const copyBlobs = {
  method: "POST",
  path: "/blob/copy",
  scope: "submit",
  isForRestricted: true,
  summary:
    "Check that large uploads fit, and copy them to a second node while they are sent. Optional; repeat it until the state is `done`.",
  body: Type.Object(
    {
      blobs: Type.Array(Type.Object({ sha256: Sha256, sizeBytes: Type.Integer({ minimum: 0 }) }), {
        maxItems: limits.uploadFilesMax,
      }),
      type: Type.Optional(Type.String({ description: "The type of the task that will use them." })),
      tags: Type.Optional(Type.Array(Type.String(), { description: "That task's tags." })),
      resources: submitProperties.resources,
    },
    {
      additionalProperties: false,
      examples: [{ blobs: [{ sha256: exampleSha256, sizeBytes: 8 }] }],
    },
  ),
  answers: {
    200: Type.Object({
      state: Type.Enum(["done", "copying", "stalled"], {
        description:
          "`stalled` if the copy has failed, or if the remaining blobs have not been sent.",
      }),
      node: Type.Union([Type.String(), Type.Null()], {
        description: "The node that gets the copy; null if none is needed.",
      }),
      copiedBytes: Type.Integer(),
      totalBytes: Type.Integer(),
    }),
  },
  errors: ["UPLOAD_TOO_LARGE"],
} as const satisfies Route;
