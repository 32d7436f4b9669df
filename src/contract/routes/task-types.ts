import { Type } from "typebox";

import type { Definitions } from "../../core/named/applied-type.ts";
import type { Route } from "../rest/route.ts";
import { Uploads } from "./blobs.ts";
import { exportUpload } from "./export-import.ts";
import { getSchedule } from "./schedules/schedules.ts";
import { Definition, fileAuthor } from "./schedules/schemas.ts";
import { UnixSeconds } from "./shared.ts";

const digest = "9f86d081884c7d659a2feaa0c55ad015a3bf4f1b2b0b822cd15d6c15b0f00a08";

const TypeProblem = Type.Object({
  message: Type.String(),
  key: Type.Optional(Type.String({ description: "The key's path in the file." })),
  line: Type.Optional(Type.Integer({ description: "Starts at 1." })),
  column: Type.Optional(Type.Integer({ description: "Starts at 1." })),
});

/** The keys of the type's TOML file, plus metadata about the file. */
export const TaskTypeAnswer = Type.Object(
  {
    name: Type.String({ examples: ["bash_task"] }),
    description: Type.Optional(
      Type.Unknown({
        description: "From the file. A string if the file is valid.",
        examples: ["Runs a command"],
      }),
    ),
    source: Type.Enum(["file", "cluster", "plugin"], {
      description:
        "A node's own file, a type that the cluster stores, or one that a plug-in offers.",
    }),
    overridesCluster: Type.Boolean({
      description:
        "Whether the node runs this file instead of a cluster type, because it accepts none.",
      examples: [false],
    }),
    shipped: Type.Optional(
      Type.Boolean({ description: "Set if the type comes with Blanket.", examples: [true] }),
    ),
    clashes: Type.Optional(
      Type.Record(Type.String(), Type.String(), {
        description:
          "By node: its own file that differs from this cluster type. Such a node takes none of the type's tasks.",
        examples: [{ otter: "/srv/task-types/report.toml" }],
      }),
    ),
    paused: Type.Boolean({
      description: "Whether its tasks are kept from starting.",
      examples: [false],
    }),
    configFile: Type.String({
      description: "The file's absolute path on the node that loaded it, or `cluster:NAME`.",
      examples: ["/srv/task-types/bash_task.toml"],
    }),
    versionHash: Type.String({ description: "SHA-256 of the file.", examples: [digest] }),
    loadedTs: UnixSeconds,
    valid: Type.Boolean({ description: "Whether the file loaded without problems." }),
    problems: Type.Array(TypeProblem, { examples: [[]] }),
    nodes: Type.Record(Type.String(), Type.String(), {
      description: "Maps each node that has this type to its `versionHash`.",
      examples: [{ rabbit: digest }],
    }),
  },
  { additionalProperties: true, title: "TaskType" },
);

export const listTaskTypes = {
  method: "GET",
  path: "/task_type/",
  scope: "read",
  isForRestricted: true,
  summary: "List task types, sorted by name.",
  answers: { 200: Type.Array(TaskTypeAnswer) },
} as const satisfies Route;

export const findTaskType = {
  method: "GET",
  path: "/task_type/:name",
  scope: "read",
  isForRestricted: true,
  summary: "Get a task type.",
  params: Type.Object({
    name: Type.String({ description: "A task type's name.", examples: ["bash_task"] }),
  }),
  answers: { 200: TaskTypeAnswer },
  errors: ["TYPE_NOT_FOUND"],
} as const satisfies Route;

const params = Type.Object({
  name: Type.String({ description: "A cluster type's name.", examples: ["greet"] }),
});
const dryRun = Type.Optional(
  Type.Boolean({ description: "Check and report the changes, but make none." }),
);
const changeFaults = ["FEATURE_UNSUPPORTED", "TASK_UNDECIDED"] as const;
const closed = { additionalProperties: false } as const;

const NewTaskType = Type.Object(
  {
    toml: Type.Optional(Type.String({ description: "The text of the type file." })),
    uploads: Type.Optional(Uploads),
  },
  {
    additionalProperties: true,
    title: "NewTaskType",
    description:
      "Either `toml`, or the keys of a type file. `uploads` has the files that `files_to_include` matches. The body may also be the TOML file itself.",
    examples: [{ toml: 'command = "echo hello"' }],
  },
);

const sourceParameter = (description: string) =>
  Type.Optional(Type.String({ description, examples: ["jobs"] }));

const changes = {
  name: Type.String({ examples: ["greet"] }),
  schedules: Type.Array(
    Type.Object({
      name: Type.String(),
      result: Type.Enum(["created", "changed", "unchanged", "removed"]),
      adopted: Type.Optional(Type.Boolean({ description: "The type takes it over." })),
      diff: Type.Optional(
        Type.Array(Type.String(), { description: "The fields that change, if any." }),
      ),
    }),
    { description: "The schedules of the type's `[[schedule]]` tables.", examples: [[]] },
  ),
  warnings: Type.Array(Type.String(), { examples: [[]] }),
};

const AppliedType = Type.Object(
  {
    ...changes,
    result: Type.Enum(["created", "changed", "unchanged"]),
    versionHash: Type.String({ description: "SHA-256 of the text.", examples: [digest] }),
    diff: Type.Array(Type.String(), {
      description: "The keys and files that differ. Values that look secret are masked.",
      examples: [['+ command = "echo hello"']],
    }),
    fileWarnings: Type.Optional(
      Type.Array(Type.String(), {
        description:
          "Likely mistakes in the file, as `blanket validate` finds them. Some may go away once other files are applied too.",
        examples: [[]],
      }),
    ),
  },
  { title: "AppliedType" },
);

export const applyTaskType = {
  method: "PUT",
  path: "/task_type/:name",
  scope: "admin",
  // A type can read any secret.
  refusesAnybody: true,
  summary: "Store a task type and its schedules in the cluster. Sending it again changes nothing.",
  params,
  query: Type.Object(
    {
      dryRun,
      schedules: Type.Optional(
        Type.Boolean({ description: "If false, leave all schedules as they are. Default: true." }),
      ),
      adopt: Type.Optional(
        Type.Boolean({
          description:
            "Take over schedules of the same names that belong to no type or person, and a type of another source.",
        }),
      ),
      source: sourceParameter(
        "Names the set of files that it comes from. Default: its current source.",
      ),
      moving: Type.Optional(
        Type.String({
          description:
            "Schedules that move from one type to another, separated by commas. This type may take them over, and does not remove them.",
        }),
      ),
    },
    closed,
  ),
  headers: Type.Object({
    "If-Match": Type.Optional(
      Type.String({
        description:
          "Store the type only if it still has one of these revisions. `GET /export/definitions` lists them.",
        examples: ['"0"'],
      }),
    ),
    "If-None-Match": Type.Optional(
      Type.String({
        description: "With `*`, store the type only if the cluster does not have it yet.",
        examples: ["*"],
      }),
    ),
  }),
  body: NewTaskType,
  hasOwnParser: true,
  answers: { 200: AppliedType, 201: AppliedType },
  errors: [
    "TYPE_INVALID",
    "SCHEDULE_EXISTS",
    "TASK_CHANGED",
    "ENVIRONMENT_INVALID",
    "SPEC_TOO_LARGE",
    "UPLOAD_INVALID",
    ...changeFaults,
  ],
} as const satisfies Route;

export const removeTaskType = {
  method: "DELETE",
  path: "/task_type/:name",
  scope: "admin",
  refusesAnybody: true,
  summary: "Delete a cluster type and the schedules of its file.",
  params,
  query: Type.Object(
    { dryRun, source: sourceParameter("Delete it only if it has this source.") },
    closed,
  ),
  answers: { 200: Type.Object({ ...changes, result: Type.Enum(["removed"]) }) },
  errors: ["TYPE_NOT_FOUND", "TASK_CHANGED", "FIELD_INVALID", ...changeFaults],
} as const satisfies Route;

const definitionList = <Item extends Type.TSchema>(item: Item, route: string) =>
  Type.Array(item, {
    description: `Each has its \`name\`, and a body for \`PUT ${route}\`.`,
    examples: [[]],
  });

const TypeDefinition = Type.Object({
  name: Type.String(),
  toml: Type.String(),
  uploads: Type.Unsafe<Definitions["types"][number]["uploads"]>(Uploads),
});
const ExportedSchedule = Type.Object({
  ...Definition.properties,
  fileAuthor: Type.Optional(fileAuthor),
});
const PoolLimit = Type.Object({ name: Type.String(), limit: Type.Integer() });

export const exportDefinitions = {
  method: "GET",
  path: "/export/definitions",
  scope: "admin",
  refusesAnybody: true,
  summary: "Get all cluster types and schedules, unmasked, with pool limits and paused types.",
  answers: {
    200: Type.Object({
      types: definitionList(TypeDefinition, "/task_type/{name}"),
      typeRevisions: Type.Optional(
        Type.Record(Type.String(), Type.Integer(), {
          description: "Each type's revision, by name. Send it as `If-Match` with a change.",
        }),
      ),
      typeSources: Type.Optional(
        Type.Record(Type.String(), Type.String(), {
          description: "The source of each type that was applied with one.",
        }),
      ),
      schedules: definitionList(ExportedSchedule, "/schedule/{name}"),
      pools: Type.Optional(definitionList(PoolLimit, "/pool/{name}/limit")),
      pausedTypes: Type.Optional(Type.Array(Type.String())),
      pausedSchedules: Type.Optional(Type.Array(Type.String())),
    }),
  },
} as const satisfies Route;

export const getScheduleFile = {
  method: "GET",
  path: "/schedule/:name/file",
  scope: "submit",
  refusesAnybody: true,
  summary: "Get a schedule as a type file, unmasked. Only for admins and the schedule's account.",
  params: getSchedule.params,
  answers: {
    200: Type.Object({
      file: Type.String({ description: "The name to save it under.", examples: ["backup.toml"] }),
      toml: Type.String(),
      uploads: TypeDefinition.properties.uploads,
      omitted: Type.Array(Type.String(), {
        description: "The settings that a file cannot express.",
        examples: [[]],
      }),
      warnings: changes.warnings,
    }),
  },
  errors: ["SCHEDULE_UNKNOWN", "TYPE_NOT_FOUND"],
} as const satisfies Route;

export const exportDefinitionUpload = {
  method: "GET",
  path: "/export/definitions/:sha256",
  scope: "submit",
  refusesAnybody: true,
  summary:
    "Download one of the uploads of a cluster type or a schedule. Only for admins and that schedule's account.",
  params: Type.Object({
    sha256: Type.String({ description: "The upload's SHA-256.", examples: [digest] }),
  }),
  headers: exportUpload.headers,
  answers: exportUpload.answers,
  errors: exportUpload.errors,
} as const satisfies Route;
