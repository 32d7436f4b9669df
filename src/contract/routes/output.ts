import { Type } from "typebox";

import { limits } from "../../core/limits.ts";
import { logLossCauses } from "../../core/log/loss.ts";
import type { Route } from "../rest/route.ts";
import { IdParams, ItemIndex, partAnswer, plainBody, RangeHeader, Rfc3339 } from "./shared.ts";

/** Output exists only on the nodes that hold it, and only for attempts that exist. */
const outputErrors = ["FILE_UNKNOWN", "FILES_GONE", "NODE_AWAY", "PEER_UNREACHABLE"] as const;

const tailOnlyHeader = {
  "X-Blanket-Tail-Only":
    "Set to `true` if only the last 8 KiB of each stream is available, because no reachable node has the whole log.",
};

const lossesHeader = {
  "X-Blanket-Log-Losses": "Set if a log lacks some output: a JSON list, as from `log/losses`.",
};

const attempt = Type.Optional(
  Type.Integer({
    minimum: 1,
    maximum: 1_000_000,
    description: "The attempt number, starting at 1. Default: the latest.",
  }),
);
const StreamChoice = Type.Enum(["stdout", "stderr", "both"], {
  description: "The output stream to read. Default: both.",
});

export const followLog = {
  method: "GET",
  path: "/task/:id/log",
  scope: "read",
  isForRestricted: true,
  summary: "Stream a task's log as server-sent events, one per line.",
  params: IdParams,
  query: Type.Object(
    {
      stream: Type.Optional(StreamChoice),
      follow: Type.Optional(Type.Boolean({ description: "Keep streaming until the task ends." })),
      tail: Type.Optional(
        Type.Integer({
          minimum: 0,
          maximum: limits.logTailLinesMax,
          description: "Start at the last lines of the log, instead of at its start.",
        }),
      ),
      attempt,
      item: ItemIndex,
    },
    { additionalProperties: false },
  ),
  headers: Type.Object({
    "Last-Event-ID": Type.Optional(
      Type.String({
        description: "Resume after the event with this id.",
        examples: ["11-0"],
      }),
    ),
  }),
  answers: {
    200: plainBody(
      "text/event-stream",
      "An event stream. The last event is `end`.",
      'event: stdout\nid: 11-0\ndata: frogs = 5\n\nevent: end\ndata: {"state":"SUCCESS"}\n\n',
    ),
  },
  answerHeaders: tailOnlyHeader,
  errors: ["STREAMS_TOO_MANY", ...outputErrors],
} as const satisfies Route;

export const followLogBytes = {
  ...followLog,
  path: "/task/:id/log/bytes",
  summary: "Stream a task's exact output as server-sent events, in base64.",
  query: Type.Object(
    {
      ...followLog.query.properties,
      tailBytes: Type.Optional(
        Type.Integer({
          minimum: 0,
          maximum: Number.MAX_SAFE_INTEGER,
          description: "Start this many bytes before the end of the log, or before `before`.",
        }),
      ),
      before: Type.Optional(
        Type.String({
          description: "Stop at this position, which has the form of an event's id.",
          examples: ["11-0"],
        }),
      ),
      skipOverwritten: Type.Optional(
        Type.Boolean({
          description: "Send a `skip` event instead of the earlier states of a long progress line.",
        }),
      ),
    },
    { additionalProperties: false },
  ),
  answers: {
    200: plainBody(
      "text/event-stream",
      "An event stream of `stdout`, `stderr`, `cut` and `skip` events. The last event is `end`.",
      'event: stdout\nid: 10-0\ndata: ZnJvZ3MgPSA1Cg==\n\nevent: end\ndata: {"state":"SUCCESS"}\n\n',
    ),
  },
} as const satisfies Route;

export const tailLog = {
  method: "GET",
  path: "/task/:id/log/tail",
  scope: "read",
  isForRestricted: true,
  summary: "Get the last lines of a task's log.",
  params: IdParams,
  query: Type.Object(
    {
      n: Type.Optional(
        Type.Integer({
          minimum: 0,
          maximum: 10_000,
          description: "The number of lines. Default: 100.",
        }),
      ),
      stream: Type.Optional(StreamChoice),
      attempt,
      item: ItemIndex,
    },
    { additionalProperties: false },
  ),
  answers: { 200: plainBody("text/plain", "The log lines.", "frogs = 5\n") },
  answerHeaders: tailOnlyHeader,
  errors: outputErrors,
} as const satisfies Route;

export const rawLog = {
  method: "GET",
  path: "/task/:id/log/raw",
  scope: "read",
  isForRestricted: true,
  summary: "Get the raw bytes of a task's stdout or stderr.",
  params: IdParams,
  query: Type.Object(
    {
      stream: Type.Optional(
        Type.Enum(["stdout", "stderr"], {
          description: "The output stream to read. Default: stdout.",
        }),
      ),
      offset: Type.Optional(
        Type.Integer({
          minimum: 0,
          maximum: Number.MAX_SAFE_INTEGER,
          description: "The byte offset to start at.",
        }),
      ),
      attempt,
      item: ItemIndex,
    },
    { additionalProperties: false },
  ),
  answers: { 200: plainBody("text/plain", "The raw log.", "frogs = 5\n") },
  answerHeaders: { ...tailOnlyHeader, ...lossesHeader },
  errors: outputErrors,
} as const satisfies Route;

export const searchLog = {
  method: "GET",
  path: "/task/:id/log/search",
  scope: "read",
  isForRestricted: true,
  summary: "Stream the lines of a task's log that contain a text, as server-sent events.",
  params: IdParams,
  query: Type.Object(
    {
      text: Type.String({
        description: `Literal, case-sensitive text: one line of up to ${limits.logSearchCharactersMax} characters.`,
        examples: ["frogs"],
      }),
      stream: Type.Optional(StreamChoice),
      attempt,
      item: ItemIndex,
    },
    { additionalProperties: false },
  ),
  answers: {
    200: plainBody(
      "text/event-stream",
      "An event stream of `match`, `cut` and `loss` events. It is complete only if the last event is `end`.",
      'event: match\ndata: {"stream":"stdout","line":1,"text":"frogs = 5","isExcerpt":false}\n\nevent: end\ndata: {}\n\n',
    ),
  },
  errors: ["STREAMS_TOO_MANY", ...outputErrors],
} as const satisfies Route;

export const findInLog = {
  ...searchLog,
  path: "/task/:id/log/find",
  summary: "Count the lines of a task's log that show a text, and get the places of some.",
  query: Type.Object(
    {
      ...searchLog.query.properties,
      text: Type.String({
        description: `Literal text in any case: one line of up to ${limits.logSearchCharactersMax} characters. Escape sequences and overwritten progress lines are ignored.`,
        examples: ["frogs"],
      }),
      around: Type.Optional(
        Type.String({
          description: `List up to ${limits.logPlacesEachWay} matches on each side of this position, which has the form of a log event's id. Default: the end of the log.`,
          examples: ["11-0"],
        }),
      ),
    },
    { additionalProperties: false },
  ),
  answers: {
    200: plainBody(
      "text/event-stream",
      "An event stream with one `places` event, and then `end`.",
      'event: places\ndata: {"total":1,"skipped":0,"places":[{"stream":"stdout","from":0,"to":10,"position":"0-0"}]}\n\nevent: end\ndata: {}\n\n',
    ),
  },
} as const satisfies Route;

export const logOrder = {
  method: "GET",
  path: "/task/:id/log/order",
  scope: "read",
  isForRestricted: true,
  summary: "Get the byte offsets at which a task's output switched from stderr back to stdout.",
  params: IdParams,
  query: Type.Object({ attempt, item: ItemIndex }, { additionalProperties: false }),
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

export const logLosses = {
  ...logOrder,
  path: "/task/:id/log/losses",
  summary: "List the output that a task's logs lack. The list is empty if they are whole.",
  answers: {
    200: Type.Array(
      Type.Object({
        cause: Type.Enum([...logLossCauses]),
        stream: Type.Optional(Type.Enum(["stdout", "stderr"])),
        sizeBytes: Type.Optional(Type.Integer({ examples: [57_540_608] })),
        detail: Type.Optional(
          Type.String({ description: "Which node deleted the log to free space, when and why." }),
        ),
      }),
    ),
  },
} as const satisfies Route;

const outputs = Type.Optional(
  Type.Boolean({
    description:
      "Read the stored outputs of a task that has succeeded instead of its directory. They remain available if the directory is not, and the error then has `hasOutputs` in its details.",
    examples: [false],
  }),
);

export const packResults = {
  method: "GET",
  path: "/task/:id/archive.tar.gz",
  scope: "read",
  isForRestricted: true,
  summary: "Download a task's directory as a reproducible tar.gz.",
  params: IdParams,
  query: Type.Object(
    {
      attempt,
      item: ItemIndex,
      outputs,
      changed: Type.Optional(
        Type.Boolean({ description: "Leave out the inputs that the task has not changed." }),
      ),
      exclude: Type.Optional(
        Type.Union([Type.String(), Type.Array(Type.String())], {
          description:
            "Leave out what this pattern matches, as in `blanket get --exclude`. Repeatable.",
          examples: [".venv"],
        }),
      ),
      environments: Type.Optional(
        Type.Boolean({
          description: "False leaves out the virtual environments of Python and conda.",
        }),
      ),
      have: Type.Optional(
        Type.String({
          description:
            "Uploads that the caller has, as the first 16 digits of their hashes, separated by commas. Each unchanged file of these may be sent as an empty entry of type `U`, with those digits as its link name.",
        }),
      ),
      offset: Type.Optional(
        Type.Integer({
          minimum: 0,
          description: "Continue a download: skip this many bytes of the tarball.",
        }),
      ),
    },
    { additionalProperties: false },
  ),
  answers: { 200: plainBody("application/gzip", "The tarball.") },
  answerHeaders: {
    "X-Blanket-Tar-Bytes":
      "The approximate uncompressed size. Omitted if it takes too long to compute.",
  },
  errors: ["FEATURE_UNSUPPORTED", ...outputErrors],
} as const satisfies Route;

const DirectoryListing = Type.Array(
  Type.Object({
    name: Type.String({ examples: ["report.pdf"] }),
    encodedName: Type.Optional(
      Type.String({
        description: "The name as a URL path segment. Present only if the name is not UTF-8.",
        examples: ["caf%E9.txt"],
      }),
    ),
    kind: Type.Enum(["file", "directory"]),
    sizeBytes: Type.Integer({ examples: [48_211] }),
    modifiedAt: Rfc3339,
  }),
);

const ResultQuery = Type.Object(
  { attempt, item: ItemIndex, outputs },
  { additionalProperties: false },
);
const cutHeader = {
  "X-Blanket-Cut": "Set to the number of entries returned if the listing is truncated.",
};

export const listResults = {
  method: "GET",
  path: "/results/:id",
  scope: "read",
  isForRestricted: true,
  summary: "List a task's directory.",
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
  isForRestricted: true,
  summary: "Download a result file, or list a subdirectory.",
  params: Type.Object({
    ...IdParams.properties,
    "*": Type.String({
      description: "A path relative to the task's directory.",
      examples: ["blanket.stdout.log"],
    }),
  }),
  query: ResultQuery,
  headers: RangeHeader,
  answers: {
    200: Type.Union([DirectoryListing, plainBody("*/*", "The file's contents.")]),
    206: partAnswer,
  },
  answerHeaders: { ...cutHeader, ...lossesHeader },
  errors: ["RANGE_OUTSIDE", ...outputErrors],
} as const satisfies Route;
