import { Type } from "typebox";

import type { Route } from "./route.ts";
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
    configFile: Type.String({
      description: "The file's absolute path on the node that loaded it.",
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
