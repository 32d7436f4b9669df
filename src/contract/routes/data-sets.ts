import { Type } from "typebox";

import { dataProblems } from "../../core/data/view.ts";
import { rangesPattern } from "../../core/data/wanted.ts";
import { limits } from "../../core/limits.ts";
import type { Route } from "../rest/route.ts";
import { plainBody, Rfc3339 } from "./shared.ts";

const exampleSha256 = "ef2d542423cd092ea3a1426607b42606d55bcc1751cb4734f957128323a42875";
const sha256 = (description: string) =>
  Type.String({ pattern: "^[0-9a-f]{64}$", description, examples: [exampleSha256] });
const nodes = (description: string) =>
  Type.Array(Type.String(), { description, examples: [["otter", "rabbit"]] });
const closed = { additionalProperties: false } as const;

/** Mirrors `DataVersionView` in core. */
const DataVersion = Type.Object(
  {
    name: Type.String({ examples: ["cats"] }),
    version: Type.Integer({ examples: [3] }),
    digest: sha256("The SHA-256 of the manifest's text. It is equal for equal content."),
    files: Type.Integer({ examples: [5_000] }),
    bytes: Type.Integer({ examples: [100_000_000] }),
    createdAt: Rfc3339,
    createdBy: Type.String({ examples: ["ada"] }),
    keepers: nodes("The nodes that do not drop their copy."),
    nodes: nodes("All nodes that have a whole copy."),
  },
  { title: "DataVersion" },
);

/** Mirrors `DataSetView` in core. */
const DataSet = Type.Object(
  {
    name: Type.String({ examples: ["cats"] }),
    owner: Type.String({ examples: ["ada"] }),
    account: Type.Optional(
      Type.String({ description: "Unless it is shared, it is private to it." }),
    ),
    shared: Type.Boolean(),
    versionCount: Type.Integer({ examples: [3] }),
    versions: Type.Array(DataVersion, {
      description: "Newest first. A list of data sets has only the newest.",
    }),
    problems: Type.Array(
      Type.Object({
        version: Type.Integer(),
        cause: Type.Enum([...dataProblems]),
        text: Type.String({ description: "A phrase for people, which follows `NAME@VERSION`." }),
      }),
      { description: "The versions that have too few copies.", examples: [[]] },
    ),
  },
  { title: "DataSet" },
);

const missingBytes = Type.Integer();

// It has a title because openapi-python-client fails on an unnamed object in a union's variant.
const WantedFiles = Type.Object(
  {
    ranges: Type.Array(Type.Array(Type.Integer(), { minItems: 2, maxItems: 2 }), {
      description: "The next files to send, as indexes of the manifest. An end is exclusive.",
    }),
    offset: Type.Integer({ description: "The bytes that the node has of the first of them." }),
  },
  { title: "WantedFiles" },
);

/** Mirrors `PutState` in core. */
const PutState = Type.Union(
  [
    Type.Object({ state: Type.Literal("preparing") }),
    Type.Object({
      state: Type.Literal("sending"),
      wanted: WantedFiles,
      missingBytes,
    }),
    Type.Object({ state: Type.Literal("copying"), node: Type.String(), missingBytes }),
    Type.Object({
      state: Type.Literal("done"),
      version: DataVersion,
      created: Type.Boolean({
        description: "False for a repair, or if the content equals the newest version.",
      }),
      warnings: Type.Array(Type.String()),
    }),
  ],
  { title: "PutState", examples: [{ state: "copying", node: "otter", missingBytes: 40_000 }] },
);

const ofVersion = Type.Object({
  name: Type.String({ description: "`NAME` or `NAME@VERSION`.", examples: ["cats"] }),
});
const ofSet = Type.Object({
  name: Type.String({ description: "A data set's name.", examples: ["cats"] }),
});
const manifest = sha256("The blob with the manifest, compressed with gzip.");
const shared = Type.Optional(Type.Boolean({ description: "Also share the data set." }));
const bytes = (contentMediaType: string, description: string) =>
  Type.String({ contentMediaType, description });
const frames = "For each file a line `SHA256 OFFSET LENGTH`, and then that many bytes.";

const reading = { method: "GET", scope: "read", params: ofVersion } as const;
const nameFaults = ["FIELD_INVALID", "DATA_UNKNOWN"] as const;
const readFaults = [...nameFaults, "NODE_AWAY"] as const;
const changeFaults = ["FEATURE_UNSUPPORTED", "TASK_UNDECIDED"] as const;

export const listDataSets = {
  method: "GET",
  path: "/data/",
  scope: "read",
  summary: "List the data sets, each with its newest version.",
  answers: { 200: Type.Array(DataSet) },
} as const satisfies Route;

export const getDataSet = {
  ...reading,
  path: "/data/:name",
  summary: "Get a data set with all its versions, or with the one that is named.",
  answers: { 200: DataSet },
  errors: nameFaults,
} as const satisfies Route;

export const listDataFiles = {
  ...reading,
  path: "/data/:name/files",
  summary: "List the files of a version, sorted by path.",
  query: Type.Object(
    {
      prefix: Type.Optional(Type.String({ description: "Only the paths that start with it." })),
      offset: Type.Optional(Type.Integer({ minimum: 0, description: "Skip this many files." })),
      limit: Type.Optional(
        Type.Integer({
          minimum: 1,
          maximum: limits.dataFilesListedMax,
          description: "List at most this many.",
        }),
      ),
    },
    closed,
  ),
  answers: {
    200: Type.Object({
      total: Type.Integer({ description: "The number of paths with that prefix." }),
      files: Type.Array(
        Type.Object({
          path: Type.String({ description: "That of an empty directory ends with `/`." }),
          sizeBytes: Type.Integer(),
          isExecutable: Type.Boolean(),
          sha256: sha256("Of the content."),
        }),
      ),
    }),
  },
  errors: readFaults,
} as const satisfies Route;

export const getDataFile = {
  ...reading,
  path: "/data/:name/file",
  summary: "Download one file of a version.",
  query: Type.Object(
    { path: Type.String({ description: "As in the manifest.", examples: ["labels.csv"] }) },
    closed,
  ),
  answers: { 200: bytes("application/octet-stream", "The content.") },
  errors: [...readFaults, "FILE_UNKNOWN", "DATA_DAMAGED"],
} as const satisfies Route;

export const getDataManifest = {
  ...reading,
  path: "/data/:name/manifest",
  summary: "Download the manifest of a version.",
  answers: { 200: bytes("application/gzip", "The manifest, compressed.") },
  errors: readFaults,
} as const satisfies Route;

export const getDataContent = {
  ...reading,
  path: "/data/:name/content",
  summary: "Download many files of a version. Ask again for those that the response lacks.",
  query: Type.Object(
    {
      ranges: Type.String({
        pattern: rangesPattern,
        description: "Indexes of the manifest. An end is exclusive.",
        examples: ["0-100,120-121"],
      }),
      offset: Type.Optional(Type.Integer({ minimum: 0, description: "Into the first file." })),
    },
    closed,
  ),
  answers: { 200: bytes("application/octet-stream", frames) },
  errors: [...readFaults, "DATA_DAMAGED"],
} as const satisfies Route;

export const putData = {
  method: "POST",
  path: "/data/:name/upload",
  scope: "submit",
  summary: "Begin or continue to put a version. Repeat it until the state is `done`.",
  params: ofVersion,
  body: Type.Object({ manifest, shared }, { ...closed, title: "DataUpload" }),
  answers: { 200: PutState },
  errors: [
    "DATA_UNKNOWN",
    "UPLOAD_INVALID",
    "UPLOAD_TOO_LARGE",
    "NODE_AWAY",
    "NOT_ISOLATED",
    ...changeFaults,
  ],
} as const satisfies Route;

export const sendData = {
  method: "PUT",
  path: "/data/:name/upload/:manifest",
  scope: "submit",
  summary: "Send the files that a `put` lacks. What arrives before an error is kept.",
  params: Type.Object({ ...ofVersion.properties, manifest }),
  body: plainBody("application/octet-stream", frames, `${exampleSha256} 0 8\nfrogs,5\n`),
  answers: { 200: Type.Object({}) },
  errors: [
    ...nameFaults,
    "UPLOAD_INVALID",
    "UPLOAD_TOO_LARGE",
    "FEATURE_UNSUPPORTED",
    "NOT_ISOLATED",
  ],
} as const satisfies Route;

export const importData = {
  method: "POST",
  path: "/data/:name/import",
  scope: "submit",
  summary: "Put a version from the results of a task. Repeat it until the state is `done`.",
  params: ofSet,
  body: Type.Object(
    {
      task: Type.String({ minLength: 1, description: "The id, name or key of an ended task." }),
      path: Type.Optional(
        Type.String({ description: "A file or a directory in its results. By default, all." }),
      ),
      shared,
      force: Type.Optional(Type.Boolean({ description: "Accept a task that did not succeed." })),
    },
    { ...closed, title: "DataImport", examples: [{ task: "train", path: "model" }] },
  ),
  answers: { 200: PutState },
  errors: [
    "TASK_UNKNOWN",
    "TRANSITION_ILLEGAL",
    "FILE_UNKNOWN",
    "FILES_GONE",
    "UPLOAD_INVALID",
    "UPLOAD_TOO_LARGE",
    "NODE_AWAY",
    "NOT_ISOLATED",
    ...changeFaults,
  ],
} as const satisfies Route;

export const shareData = {
  method: "PATCH",
  path: "/data/:name",
  scope: "submit",
  summary: "Share a data set with all accounts, or make it private again.",
  params: ofSet,
  body: Type.Object({ shared: Type.Boolean() }, { ...closed, examples: [{ shared: true }] }),
  answers: { 200: DataSet },
  errors: ["DATA_UNKNOWN", ...changeFaults],
} as const satisfies Route;

export const removeData = {
  method: "DELETE",
  path: "/data/:name",
  scope: "submit",
  summary: "Remove one version of a data set, or all of them.",
  params: ofVersion,
  answers: {
    200: Type.Object({
      name: Type.String({ examples: ["cats"] }),
      removed: Type.Array(Type.Integer(), { description: "The numbers of the versions." }),
    }),
  },
  errors: [...nameFaults, "DATA_IN_USE", ...changeFaults],
} as const satisfies Route;
