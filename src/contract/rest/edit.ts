import { Compile } from "typebox/compile";

import { BlanketError } from "../../core/errors.ts";
import { environmentError, readEnvironment } from "../../core/task-type/environment.ts";
import type { TaskEdit } from "../../core/task/edit.ts";
import { EditBody } from "../routes/edit.ts";
import { invalid, parseTags } from "../schema/text-checks.ts";
import { parseTimeField, parseTimeout } from "./submission.ts";
import { describeValidationError } from "./validation-error.ts";

/** A body of `PATCH /task/:id` as values; new files come beside it. */
export type ParsedEdit = Omit<TaskEdit, "files">;

const shape = Compile(EditBody);

/**
 * Makes an edit of a decoded body.
 *
 * @throws BODY_MALFORMED where it is no object
 * @throws FIELD_INVALID for a field that is unknown or wrong
 * @throws ENVIRONMENT_INVALID for a nested value, a NUL byte, a name that is none
 */
export function parseEdit(body: unknown): ParsedEdit {
  const environment = environmentOf(body);
  if (!shape.Check(body)) throw shapeError(body);
  const { tags, priority, notBefore, expires, timeout, onLost, files } = body;
  return {
    ...(environment === undefined ? {} : { environment }),
    ...(tags === undefined ? {} : { tags: parseTags(tags) }),
    ...(priority === undefined ? {} : { priority }),
    ...given("notBefore", notBefore, (time) => parseTimeField("notBefore", time)),
    ...given("expires", expires, (time) => parseTimeField("expires", time)),
    ...given("timeoutMs", timeout, parseTimeout),
    ...(onLost === undefined ? {} : { onLost }),
    ...(files === undefined ? {} : { removedFiles: Object.keys(files) }),
  };
}

/** A field that null takes back. */
function given<Name extends string, T>(
  name: Name,
  value: T | null | undefined,
  parse: (value: T) => number | undefined,
): { readonly [N in Name]?: number | null } {
  if (value === undefined) return {};
  const parsed = value === null ? null : (parse(value) ?? null);
  return { [name]: parsed } as { readonly [N in Name]?: number | null };
}

/** Read before the shape is checked, since it says which variable is wrong and what to do. */
function environmentOf(body: unknown): TaskEdit["environment"] {
  if (typeof body !== "object" || body === null || !Object.hasOwn(body, "environment")) {
    return undefined;
  }
  const { environment } = body as { readonly environment: unknown };
  const reading = readEnvironment(environment);
  if (reading.kind === "problems") throw environmentError(reading.problems);
  const texts = Object.entries(reading.environment);
  const values = environment as Readonly<Record<string, unknown>> | null;
  // Where a submission takes null for an empty text, an edit takes the variable away.
  return Object.fromEntries(
    texts.map(([name, text]) => [name, values?.[name] === null ? null : text]),
  );
}

function shapeError(body: unknown): BlanketError {
  const { sentence, field } = describeValidationError(EditBody, shape.Errors(body), body, "field");
  if (field === undefined) return new BlanketError("BODY_MALFORMED", sentence);
  if (field === "type") {
    return invalid(
      field,
      "the type of a task can't be changed; submit another one, and cancel this.",
    );
  }
  return invalid(field, sentence);
}

/**
 * The revisions that an `If-Match` names; undefined where any will do. A proxy that packs answers
 * makes weak validators of ours: they name the revision all the same.
 */
export function parseIfMatch(header: string | undefined): readonly number[] | undefined {
  if (header === undefined || header.trim() === "*") return undefined;
  return header.split(",").flatMap((tag) => {
    const revision = /^\s*(?:W\/)?"?(\d{1,15})"?\s*$/.exec(tag)?.[1];
    return revision === undefined ? [] : [Number(revision)];
  });
}
