import { Type } from "typebox";

import { adviseOnDuration, parseDuration } from "../../core/duration.ts";
import { outputPatternProblem } from "../../core/input/output-patterns.ts";
import { exceedsBytes, hasControlCharacter } from "../../core/input/text.ts";
import { limits } from "../../core/limits.ts";
import { adviseOnTime, parseTime } from "../../core/parse-time.ts";
import type { RestFieldName } from "../../core/spec/user-fields.ts";
import { Rfc3339 } from "../routes/shared.ts";
import { notifySchema, readNotify } from "../schema/notify.ts";
import { invalid } from "../schema/text-checks.ts";
import { dataField } from "./data-field.ts";
import { parseDriver, parseDriverOption, parseImage } from "./driver-fields.ts";
import { resourceFields } from "./resource-fields.ts";
import { refuse, restField, scalarMap } from "./rest-field.ts";
import { stopFields } from "./stop-fields.ts";
import { streamFields } from "./stream-fields.ts";

function timeField<Name extends "notBefore" | "expires">(field: Name, description: string) {
  return restField({
    field,
    body: Type.Union([Type.String(), Type.Number()], { examples: ["2026-11-24T10:00:00Z"] }),
    description: `${description} RFC 3339 (2026-11-24T10:00:00Z), a date (midnight UTC) or unix seconds.`,
    onNull: "clears it",
    view: Type.Union([Rfc3339, Type.Null()]),
    parse: (given) => {
      const time = parseTime(given) ?? refuse(field, given, `a valid time; ${adviseOnTime(given)}`);
      if (field !== "expires" || time !== 0) return time;
      return refuse(field, given, "a useful expiry time; use null if the task never expires");
    },
  });
}

const onLostChoice = Type.Enum(["hold", "rerun", "skip"]);

/** Keyed by the name in requests and responses. */
export const restFields = {
  name: restField({
    field: "name",
    body: Type.String({ examples: ["nightly-build"] }),
    description: "A name for people. It need not be unique. `last` and `all` are reserved.",
    onNull: "clears it",
    view: Type.Union([Type.String(), Type.Null()], {
      description: "The name that the user gave it.",
    }),
    parse: parseName,
  }),
  labels: restField({
    field: "labels",
    body: scalarMap({ team: "data" }),
    description:
      "Key-value pairs for finding the task, added to those of its type. Values are stored as strings. A null value removes the label.",
    onNull: "removes all labels",
    view: Type.Record(Type.String(), Type.String(), {
      description: "Key-value pairs for finding the task.",
      examples: [{}],
    }),
    parse: (given) => Object.fromEntries(Object.entries(given).map(parseLabel)),
  }),
  priority: restField({
    field: "priority",
    body: Type.Integer({ minimum: -1_000_000_000, maximum: 1_000_000_000 }),
    description: "Higher runs first. A new task defaults to its type's priority, or 0.",
    view: Type.Integer({ description: "Higher runs first." }),
    parse: (given) => given,
  }),
  notBefore: timeField("notBefore", "Do not start the task before this time."),
  expires: timeField("expires", "Do not start the task after this time."),
  timeout: restField({
    field: "timeoutMs",
    body: Type.Union([Type.Number(), Type.String()], { examples: ["1h30m"] }),
    description:
      'Overrides the type\'s timeout: seconds or a duration such as "1h30m". 0 disables it.',
    onNull: "restores the type's timeout",
    view: Type.Number({ description: "In seconds; 0 means no timeout.", examples: [3600] }),
    parse: (given) =>
      parseDuration(given) ??
      refuse("timeout", given, `a valid duration; ${adviseOnDuration(given)}`),
  }),
  onLost: restField({
    field: "onLost",
    body: onLostChoice,
    description: "What to do if the task's node is lost: hold the task, rerun it, or skip it.",
    view: onLostChoice,
    parse: (given) => given,
  }),
  retries: restField({
    field: "retries",
    body: Type.Integer({ minimum: 0, maximum: limits.attemptsMax - 1 }),
    description:
      "How often a failed attempt is retried. Overrides the number of attempts of the task's type.",
    view: Type.Integer({ description: "How often a failed attempt is retried." }),
    parse: (given) => given,
  }),
  cwd: restField({
    field: "cwd",
    body: Type.String({ examples: ["/srv/shared"] }),
    description:
      "Run the command in this directory, which must exist on the node. An absolute path. Overrides the type's.",
    onNull: "restores the task's own directory",
    view: Type.Union([Type.String(), Type.Null()], {
      description: "Where the command runs, if not in the task's own directory.",
    }),
    parse: (given) =>
      given.startsWith("/")
        ? parseLine("cwd", given, limits.cwdBytesMax)
        : refuse("cwd", given, "an absolute path"),
  }),
  stdin: restField({
    field: "stdin",
    body: Type.String({ examples: ["in/data.csv"] }),
    description: "The path of an uploaded file that the command reads as its standard input.",
    onNull: "leaves the input empty",
    view: Type.Union([Type.String(), Type.Null()], {
      description: "The uploaded file that the command reads as its standard input.",
    }),
    parse: (given) => parseLine("stdin", given, limits.uploadPathBytesMax),
  }),
  ...streamFields,
  ...stopFields,
  data: restField(dataField),
  notify: restField({
    field: "notify",
    body: notifySchema,
    description:
      "Which events send a message, and to which channels. Replaces the type's `[notify]` table; an empty `to` sends nothing.",
    onNull: "sends nothing",
    view: Type.Union(
      [
        Type.Object({
          on: Type.Array(Type.String()),
          to: Type.Array(Type.String()),
          overdue: Type.Optional(Type.Number({ description: "In seconds." })),
          afterFailures: Type.Optional(Type.Integer()),
        }),
        Type.Null(),
      ],
      { description: "Which events send a message, and to which channels." },
    ),
    parse: (given) =>
      readNotify(given, (key, sentence) => {
        throw invalid(key, sentence);
      }),
  }),
  outputs: restField({
    field: "outputs",
    body: Type.Unsafe<readonly string[]>(
      Type.Array(Type.String(), { maxItems: limits.outputPatternsMax, examples: [["out/*.csv"]] }),
    ),
    description:
      "Files, directories or globs in the task's directory that dependent tasks receive. The task fails if one has no match. Replaces the type's `outputs`.",
    onNull: "declares none",
    view: Type.Unsafe<readonly string[]>(
      Type.Array(Type.String(), {
        description: "The files, directories or globs that dependent tasks receive.",
        examples: [[]],
      }),
    ),
    parse: (given) => [...new Set(given.map(parseOutput))],
  }),
  ...resourceFields,
  driver: restField({
    field: "driver",
    body: Type.String({ examples: ["slurm"] }),
    description:
      "What runs the command: `local`, `container`, `slurm`, `pbs`, `sge` or a plug-in's name. Overrides the type's driver.",
    onNull: "restores the type's driver",
    view: Type.Union([Type.String(), Type.Null()], {
      description: "The driver that runs the command. Null if any worker may run it.",
    }),
    parse: parseDriver,
  }),
  image: restField({
    field: "image",
    body: Type.String({ examples: ["python:3.12"] }),
    description: "Run the command in a container of this image. Overrides the type's image.",
    onNull: "restores the type's image, if it has one",
    view: Type.Union([Type.String(), Type.Null()], {
      description: "The image that the command runs in, if there is one.",
    }),
    parse: parseImage,
  }),
  driverOptions: restField({
    field: "driverOptions",
    body: scalarMap({ partition: "long" }),
    description:
      "Each key replaces the one in the type's table for the driver. Values are stored as strings. A null value removes the key.",
    onNull: "removes all of them",
    view: Type.Record(Type.String(), Type.String(), {
      description:
        "The task's own options for its driver. Values that look like secrets are masked.",
      examples: [{}],
    }),
    parse: (given) => Object.fromEntries(Object.entries(given).map(parseDriverOption)),
  }),
} satisfies Record<RestFieldName, unknown>;

/** Keys contain no `=` or `,`, so that filters can be written as `KEY=VALUE`. */
function parseLabel([key, given]: [string, string | number | boolean | null]): [
  string,
  string | null,
] {
  const { labelBytesMax } = limits;
  if (!/^[\p{L}\p{N}][\p{L}\p{N}_./-]*$/u.test(key) || exceedsBytes(key, labelBytesMax)) {
    throw invalid(
      "labels",
      `the label key ${JSON.stringify(key.slice(0, 80))} is not valid; use up to ${labelBytesMax} bytes of letters, digits and _ . / -, starting with a letter or digit.`,
    );
  }
  const value = given === null ? null : String(given);
  if (value !== null && (exceedsBytes(value, labelBytesMax) || hasControlCharacter(value))) {
    throw invalid(
      "labels",
      `the value of the label ${key} must be at most ${labelBytesMax} bytes long and contain no control characters.`,
    );
  }
  return [key, value];
}

/** The CLI would read these two words as other tasks than the one that has the name. */
function parseName(given: string): string {
  if (given === "last" || given === "all") {
    throw invalid("name", `the name "${given}" is reserved for selecting tasks; choose another.`);
  }
  return parseLine("name", given, limits.nameBytesMax);
}

function parseOutput(given: string): string {
  const problem = outputPatternProblem(given);
  if (problem === undefined) return given;
  throw invalid("outputs", `the output ${JSON.stringify(given.slice(0, 80))} ${problem}.`);
}

function parseLine(name: string, given: string, bytesMax: number): string {
  const isValid =
    given.trim() !== "" && !exceedsBytes(given, bytesMax) && !hasControlCharacter(given);
  return isValid ? given : refuse(name, given, `1 to ${bytesMax} bytes without control characters`);
}
