import { Type } from "typebox";

import { limits } from "../../core/limits.ts";
import type { Route } from "../rest/route.ts";
import { followLog, packResults, searchLog } from "./output.ts";
import { exampleId, ItemIndex, plainBody } from "./shared.ts";

const { attempt, changed, environments } = packResults.query.properties;
const { stream, tail } = followLog.query.properties;

const tasks = Type.Array(
  Type.Object(
    {
      id: Type.String({ description: "A whole task id.", examples: [exampleId] }),
      attempt,
      item: ItemIndex,
    },
    { additionalProperties: false },
  ),
  { maxItems: limits.readsMax, examples: [[{ id: exampleId }]] },
);

const otherLines = `A line has \`error\` instead if the task cannot be read, and only \`id\` if the result exceeds ${limits.readAnswerBytesMax / 1_024} KiB and needs a request of its own. The response is complete only if it has a line for each task.`;

export const readArchives = {
  method: "POST",
  path: "/results/archives",
  scope: "read",
  isReading: true,
  isForRestricted: true,
  summary: "Download the directories of many tasks in one response.",
  body: Type.Object(
    {
      tasks,
      changed,
      exclude: Type.Optional(
        Type.Array(Type.String(), { description: "Patterns, as in `blanket get --exclude`." }),
      ),
      environments,
      have: Type.Optional(
        Type.Array(Type.String(), { description: "As for `GET /task/:id/archive.tar.gz`." }),
      ),
    },
    { additionalProperties: false },
  ),
  answers: {
    200: plainBody(
      "application/jsonl",
      `One line for each task, in order, with \`id\`, and \`archive\`: its tar.gz in base64. ${otherLines}`,
    ),
  },
  errors: ["STREAMS_TOO_MANY", "QUERY_INVALID"],
} as const satisfies Route;

export const readLogs = {
  ...readArchives,
  path: "/results/logs",
  summary: "Read or search the logs of many tasks in one response.",
  body: Type.Object(
    {
      tasks,
      stream,
      tail,
      lines: Type.Optional(
        Type.Boolean({ description: "Send lines of text instead of the exact bytes." }),
      ),
      text: Type.Optional(searchLog.query.properties.text),
    },
    { additionalProperties: false },
  ),
  answers: {
    200: plainBody(
      "application/jsonl",
      `One line for each task, in order, with \`id\`, and \`events\`: its output, or with \`text\` its findings. ${otherLines}`,
    ),
  },
} as const satisfies Route;
