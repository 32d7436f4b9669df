import { Type } from "typebox";

import type { Route } from "./route.ts";
import { IdParams, partAnswer, plainBody, RangeHeader, Rfc3339 } from "./shared.ts";

/** Output stays on the node that ran the task, and an attempt that there never was has none. */
const outputErrors = ["FILE_UNKNOWN", "NODE_AWAY", "PEER_UNREACHABLE"] as const;

const attempt = Type.Optional(
  Type.Integer({
    minimum: 1,
    maximum: 1_000_000,
    description: "Of which attempt, counted from 1; default: the newest.",
  }),
);
const StreamChoice = Type.Enum(["stdout", "stderr", "both"], {
  description: "Of which file; default both.",
});

export const followLog = {
  method: "GET",
  path: "/task/:id/log",
  scope: "read",
  summary: "The log as server-sent events, one per line.",
  params: IdParams,
  query: Type.Object(
    {
      stream: Type.Optional(StreamChoice),
      follow: Type.Optional(Type.Boolean({ description: "Go on until the task has ended." })),
      attempt,
    },
    { additionalProperties: false },
  ),
  headers: Type.Object({
    "Last-Event-ID": Type.Optional(
      Type.String({
        description: "The id of the last event that was seen: go on behind it.",
        examples: ["11-0"],
      }),
    ),
  }),
  answers: {
    200: plainBody(
      "text/event-stream",
      "Events; the last one is `end`.",
      'event: stdout\nid: 11-0\ndata: frogs = 5\n\nevent: end\ndata: {"state":"SUCCESS"}\n\n',
    ),
  },
  errors: ["STREAMS_TOO_MANY", ...outputErrors],
} as const satisfies Route;

export const tailLog = {
  method: "GET",
  path: "/task/:id/log/tail",
  scope: "read",
  summary: "The last lines of the log as text.",
  params: IdParams,
  query: Type.Object(
    {
      n: Type.Optional(
        Type.Integer({ minimum: 0, maximum: 10_000, description: "How many lines; default 100." }),
      ),
      stream: Type.Optional(StreamChoice),
      attempt,
    },
    { additionalProperties: false },
  ),
  answers: { 200: plainBody("text/plain", "The lines.", "frogs = 5\n") },
  errors: outputErrors,
} as const satisfies Route;

export const rawLog = {
  method: "GET",
  path: "/task/:id/log/raw",
  scope: "read",
  summary: "The bytes of one log file from an offset on.",
  params: IdParams,
  query: Type.Object(
    {
      stream: Type.Optional(
        Type.Enum(["stdout", "stderr"], { description: "Which file; default stdout." }),
      ),
      offset: Type.Optional(
        Type.Integer({
          minimum: 0,
          maximum: Number.MAX_SAFE_INTEGER,
          description: "Bytes to leave out at its beginning.",
        }),
      ),
      attempt,
    },
    { additionalProperties: false },
  ),
  answers: { 200: plainBody("text/plain", "The bytes.", "frogs = 5\n") },
  errors: outputErrors,
} as const satisfies Route;

export const logOrder = {
  method: "GET",
  path: "/task/:id/log/order",
  scope: "read",
  summary: "How many raw bytes each log file had whenever stdout went on after stderr.",
  params: IdParams,
  query: Type.Object({ attempt }, { additionalProperties: false }),
  answers: {
    200: Type.Array(
      Type.Object({
        stdout: Type.Integer({ examples: [11] }),
        stderr: Type.Integer({ examples: [40] }),
      }),
    ),
  },
  errors: outputErrors,
} as const satisfies Route;

export const packResults = {
  method: "GET",
  path: "/task/:id/archive.tar.gz",
  scope: "read",
  summary: "A task's whole directory as a tar.gz; equal files make equal bytes.",
  params: IdParams,
  query: Type.Object({ attempt }, { additionalProperties: false }),
  answers: { 200: plainBody("application/gzip", "The archive.") },
  answerHeaders: {
    "X-Blanket-Tar-Bytes":
      "About how many bytes it has once it is unzipped; absent where that takes long to find out.",
  },
  errors: outputErrors,
} as const satisfies Route;

const DirectoryListing = Type.Array(
  Type.Object({
    name: Type.String({ examples: ["report.pdf"] }),
    kind: Type.Enum(["file", "directory"]),
    sizeBytes: Type.Integer({ examples: [48_211] }),
    modifiedAt: Rfc3339,
  }),
);

const ResultQuery = Type.Object({ attempt }, { additionalProperties: false });
const cutHeader = { "X-Blanket-Cut": "How many entries are listed, where there are more." };

export const listResults = {
  method: "GET",
  path: "/results/:id",
  scope: "read",
  summary: "Lists what is in a task's directory.",
  params: IdParams,
  query: ResultQuery,
  answers: { 200: DirectoryListing },
  answerHeaders: cutHeader,
  errors: outputErrors,
} as const satisfies Route;

export const showResult = {
  method: "GET",
  path: "/results/:id/*",
  scope: "read",
  summary: "A file of a task's directory, or the list of what a directory there holds.",
  params: Type.Object({
    ...IdParams.properties,
    "*": Type.String({
      description: "Path in the task's directory.",
      examples: ["blanket.stdout.log"],
    }),
  }),
  query: ResultQuery,
  headers: RangeHeader,
  answers: {
    200: Type.Union([DirectoryListing, plainBody("*/*", "The file.")]),
    206: partAnswer,
  },
  answerHeaders: cutHeader,
  errors: ["RANGE_OUTSIDE", ...outputErrors],
} as const satisfies Route;
