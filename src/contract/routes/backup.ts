import { Type } from "typebox";

import { dataRestoreStates } from "../../core/backup/backup.ts";
import type { Route } from "../rest/route.ts";
import { exampleId, plainBody } from "./shared.ts";

const closed = { additionalProperties: false };

const passphrase = Type.Optional(
  Type.String({
    minLength: 1,
    maxLength: 1_024,
    description: "Encrypts the secrets in the backup. Without it, they are missing.",
    examples: ["correct horse battery staple"],
  }),
);

const header = Type.Object(
  {
    format: Type.Integer(),
    version: Type.String(),
    at: Type.Integer({ minimum: 0, maximum: 8e15 }),
    nodes: Type.Array(Type.String()),
    hours: Type.Optional(
      Type.Object({
        format: Type.Integer(),
        sha256: Type.Optional(Type.String({ pattern: "^[0-9a-f]{64}$" })),
      }),
    ),
    lock: Type.Optional(
      Type.Object({
        salt: Type.String(),
        check: Type.Object({ keyId: Type.String(), data: Type.String() }),
      }),
    ),
  },
  {
    title: "BackupHeader",
    description: "The first line of the backup.",
    examples: [{ format: 1, version: "0.6.0", at: 1_795_514_400_000, nodes: ["12D3KooWotter"] }],
  },
);

const leftOut = Type.Array(
  Type.Object({
    what: Type.String(),
    isMissing: Type.Boolean({ description: "False if it is left out by design." }),
  }),
);

const Done = Type.Object({});

export const takeBackup = {
  method: "POST",
  path: "/backup",
  refusesAnybody: true,
  summary: "Stream a backup of the whole cluster.",
  body: Type.Object(
    {
      results: Type.Optional(
        Type.Boolean({ description: "If false, leave out logs and result files. Default: true." }),
      ),
      data: Type.Optional(
        Type.Boolean({
          description: "If false, leave out the versions of data sets. Default: true.",
        }),
      ),
      secrets: Type.Optional(
        Type.Boolean({ description: "If false, leave out secrets. Default: true." }),
      ),
      passphrase,
      task: Type.Optional(
        Type.String({
          description: "The id of the task that takes the backup. It is saved as cancelled.",
          examples: [exampleId],
        }),
      ),
    },
    closed,
  ),
  answers: {
    200: plainBody("application/jsonl", "A backup file before its compression with gzip."),
  },
  errors: ["NODE_SYNCING"],
} as const satisfies Route;

export const beginRestore = {
  method: "POST",
  path: "/restore",
  refusesAnybody: true,
  summary: "Check that this cluster can take a backup, and begin to restore it.",
  body: Type.Object(
    {
      header,
      passphrase,
      requires: Type.Array(Type.String(), {
        description: "The features that the backup's manifest lists.",
        examples: [["groups"]],
      }),
    },
    closed,
  ),
  answers: { 200: Done },
  errors: ["TRANSITION_ILLEGAL", "FEATURE_UNSUPPORTED", "TASK_UNDECIDED"],
} as const satisfies Route;

export const restoreEntries = {
  method: "POST",
  path: "/restore/entries",
  refusesAnybody: true,
  summary: "Restore a batch of tasks, tokens and named records. Existing ones are unchanged.",
  body: Type.Object(
    {
      header,
      passphrase,
      entries: Type.Array(Type.Unknown(), {
        description: "Lines of the kinds `task`, `token` and `named`, exactly as in the backup.",
        examples: [[]],
      }),
      isLast: Type.Optional(Type.Boolean({ description: "This batch completes the restore." })),
    },
    closed,
  ),
  answers: {
    200: Type.Object({
      restored: Type.Integer(),
      present: Type.Integer({ description: "Tasks that the cluster already had." }),
      interrupted: Type.Integer({ description: "Restored tasks that were running at the backup." }),
      rerun: Type.Integer({ description: "Those of `interrupted` that run again." }),
      isResumed: Type.Boolean({
        description: "The cluster was resumed before, so nothing waits for a resume.",
      }),
      readsHours: Type.Optional(
        Type.Boolean({ description: "Set in the last batch, which restores the owners' hours." }),
      ),
      leftOut,
    }),
  },
  errors: ["TRANSITION_ILLEGAL", "FEATURE_UNSUPPORTED", "TASK_UNDECIDED", "SPEC_TOO_LARGE"],
} as const satisfies Route;

export const restoreResults = {
  method: "PUT",
  path: "/restore/results/:task/:attempt",
  refusesAnybody: true,
  summary: "Restore the logs and result files of one attempt.",
  params: Type.Object({
    task: Type.String({
      description: "The whole id of a restored task.",
      examples: ["0e4f61d2-0000-8000-8000-000000000000"],
    }),
    attempt: Type.String({ description: "The attempt's number, from 1.", examples: ["1"] }),
  }),
  body: plainBody("application/octet-stream", "The attempt's directory as a tar.gz."),
  answers: { 200: Done },
  errors: ["TRANSITION_ILLEGAL", "UPLOAD_INVALID"],
} as const satisfies Route;

const exampleDigest = "0".repeat(64);
const exampleVersion = {
  name: "birds",
  version: 3,
  tree: `birds/${exampleDigest}`,
  manifest: { sha256: exampleDigest, sizeBytes: 120 },
  files: 1,
  bytes: 8,
  createdAt: 1_795_514_000_000,
  createdBy: "ada",
  keepers: [],
};

export const restoreData = {
  method: "POST",
  path: "/restore/data",
  refusesAnybody: true,
  summary: "Begin or continue to restore a version of a data set. Repeat it until it is `done`.",
  body: Type.Object(
    {
      header,
      entry: Type.Unknown({
        description: "A line of the kind `data-version`, exactly as in the backup.",
        examples: [{ kind: "data-version", version: exampleVersion, bases: [2] }],
      }),
    },
    closed,
  ),
  answers: {
    200: Type.Object({
      state: Type.Enum(dataRestoreStates, {
        description: "`sending` asks for the version's files.",
      }),
      leftOut,
    }),
  },
  errors: [
    "TRANSITION_ILLEGAL",
    "UPLOAD_INVALID",
    "UPLOAD_TOO_LARGE",
    "NODE_AWAY",
    "DATA_DAMAGED",
    "TASK_UNDECIDED",
  ],
} as const satisfies Route;

export const restoreDataFiles = {
  method: "PUT",
  path: "/restore/data/:version",
  refusesAnybody: true,
  summary: "Send the files of a version that is being restored.",
  params: Type.Object({
    version: Type.String({ description: "`NAME@VERSION`.", examples: ["birds@3"] }),
  }),
  body: plainBody("application/octet-stream", "The bytes that follow its line in the backup."),
  answers: { 200: Done },
  errors: ["TRANSITION_ILLEGAL", "FIELD_INVALID", "UPLOAD_INVALID", "UPLOAD_TOO_LARGE"],
} as const satisfies Route;

export const resumeRestore = {
  method: "POST",
  path: "/restore/resume",
  summary: "Resume the tasks and schedules that a restore paused.",
  answers: { 200: Type.Object({ tasks: Type.Integer(), schedules: Type.Integer() }) },
  errors: ["TRANSITION_ILLEGAL", "TASK_UNDECIDED"],
} as const satisfies Route;
