import { type TProperties, Type } from "typebox";

import { errorKinds, type ErrorCode } from "../../core/errors.ts";

/** The body of every error response. @see docs/errors.md */
export const ErrorAnswer = Type.Object(
  {
    error: Type.String({ description: "A message for people: what is wrong and what to do next." }),
    code: Type.Enum(Object.keys(errorKinds) as ErrorCode[], {
      description: "A stable code for programs.",
    }),
    details: Type.Record(Type.String(), Type.Unknown(), {
      description: "Machine-readable details, which depend on the code.",
    }),
  },
  { title: "Error" },
);

/** The key of the example task in the API reference. */
export const exampleKey = "nightly-2026-11-24";
/** The task id that {@link exampleKey} produces on any node; a test checks this. */
export const exampleId = "8f991486-f27f-8238-aced-17024d634ec4";

export const waitQuery = <Others extends TProperties>(description: string, others: Others) =>
  Type.Object(
    { wait: Type.Optional(Type.String({ description, examples: ["30s"] })), ...others },
    { additionalProperties: false },
  );

export const ItemIndex = Type.Optional(
  Type.Integer({
    minimum: 0,
    maximum: Number.MAX_SAFE_INTEGER,
    description: "If the task is a pack, read only its item with this index.",
  }),
);

export const IdParams = Type.Object({
  id: Type.String({
    description:
      "A task's id, or a unique id prefix, name or key. `name:TEXT` and `key:TEXT` match only a name or only a key.",
    examples: [exampleId.slice(0, 8)],
  }),
});

export const NodeParams = Type.Object({
  id: Type.String({
    description: "A node's name, id or unique id prefix.",
    examples: ["rabbit"],
  }),
});

export const IdAnswer = Type.Object({ id: Type.String({ examples: [exampleId] }) });

export const UnixSeconds = Type.Number({
  description: "Unix seconds; 0 if it has not happened.",
  examples: [1_795_514_400],
});

export const Rfc3339 = Type.String({ description: "RFC 3339 in UTC.", format: "date-time" });

export const TimeText = Type.String({
  description: "RFC 3339 (2026-11-24T10:00:00Z) or unix seconds.",
  examples: ["2026-11-24T10:00:00Z"],
});

export const CommaList = Type.String({
  description: "A comma-separated list.",
  examples: ["gpu,linux"],
});

/** The errors that validating a task's spec can produce. */
export const taskFaults = [
  "ENVIRONMENT_INVALID",
  "VARIABLE_MISSING",
  "UPLOAD_INVALID",
  "TYPE_UNKNOWN",
  "TYPE_INVALID",
  "SECRET_MISSING",
  "SPEC_TOO_LARGE",
  "UPLOAD_TOO_LARGE",
] as const satisfies readonly ErrorCode[];

/** A request or response body that is not JSON. */
export function plainBody(mediaType: string, description: string, example = "") {
  return Type.String({ description, contentMediaType: mediaType, examples: [example] });
}

export const RangeHeader = Type.Object({
  Range: Type.Optional(
    Type.String({ description: "The byte range to return.", examples: ["bytes=0-99"] }),
  ),
  "If-Range": Type.Optional(
    Type.String({
      description: "Apply `Range` only if the file still has this `ETag` or `Last-Modified`.",
      examples: ['"120@1795514400000"'],
    }),
  ),
});
export const partAnswer = plainBody("*/*", "The requested range of the file.");

export const IfMatchHeader = Type.Object({
  "If-Match": Type.Optional(
    Type.String({
      description: "Apply the change only if the task still has one of these `ETag` values.",
      examples: ['"0", "1"'],
    }),
  ),
});

export const revisionTag = { ETag: "The task's `revision`. Send it as `If-Match` with a change." };

const limitMethod = Type.String({
  description: "`cgroup2`, `cgroup1`, `polling` or `none`.",
  examples: ["cgroup2"],
});

export const Enforcement = Type.Object(
  {
    memory: limitMethod,
    cpus: limitMethod,
    pids: limitMethod,
    reason: Type.Optional(Type.String({ description: "Why cgroups are not used." })),
  },
  { description: "How the node enforces each limit of a task." },
);

export const ownerFilters = {
  owner: Type.Optional(
    Type.String({ description: "Only those of these comma-separated owners.", examples: ["root"] }),
  ),
  mine: Type.Optional(Type.Boolean({ description: "Only the caller's own." })),
};

export const Unconfined = Type.Optional(
  Type.Array(Type.String(), {
    description:
      "The nodes on which a task can get around the `own` and `maxPriority` of its token. Absent if there are none, or if no token has such limits.",
  }),
);

/** The fields of a task or a schedule in a cluster with `accounts`. */
export const personFields = {
  account: Type.Optional(Type.String({ description: "The Unix account that it belongs to." })),
  asTaskUser: Type.Optional(
    Type.Literal(true, {
      description: "It runs as `task_user` instead of `account`, because its type has secrets.",
    }),
  ),
  private: Type.Optional(
    Type.Literal(true, {
      description: "It is not the caller's, so its command, variables and results are left out.",
    }),
  ),
};

export const Unapplied = Type.Object(
  {
    count: Type.Integer(),
    files: Type.Array(Type.Object({ path: Type.String(), error: Type.String() })),
  },
  {
    description:
      "The watched files that the node could not apply: their number, and the first few.",
  },
);
