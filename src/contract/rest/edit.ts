import { BlanketError } from "../../core/errors.ts";
import { environmentError, readEnvironment } from "../../core/task-type/environment.ts";
import type { TaskEdit } from "../../core/task/edit.ts";
import { EditBody } from "../routes/edit.ts";
import { lazyValidator } from "../schema/compiled-once.ts";
import { relaxChoices } from "../schema/relax.ts";
import { invalid, parseTags } from "../schema/text-checks.ts";
import { groupFieldNames } from "./group-fields.ts";
import { parseTaskSecrets } from "./task-secrets.ts";
import { parseUserFieldChanges } from "./user-fields.ts";
import { describeValidationError } from "./validation-error.ts";

/** The parsed body of `PATCH /task/:id`. New files are passed separately. */
export type ParsedEdit = Omit<TaskEdit, "files">;

const shape = lazyValidator(EditBody);

/**
 * Validates a decoded request body.
 *
 * @throws BODY_MALFORMED if the body is not an object
 * @throws FIELD_INVALID if a field is unknown or invalid
 * @throws ENVIRONMENT_INVALID for a nested value, a NUL byte or an invalid variable name
 */
export function parseEdit(given: unknown): ParsedEdit {
  const body = relaxChoices(EditBody, given);
  const environment = environmentOf(body);
  const secrets = parseTaskSecrets(body);
  if (!shape().Check(body)) throw shapeError(body);
  const { tags, files } = body;
  return {
    ...(environment === undefined ? {} : { environment }),
    ...secrets,
    ...(tags === undefined ? {} : { tags: parseTags(tags) }),
    ...parseUserFieldChanges(body),
    ...(files === undefined ? {} : { removedFiles: Object.keys(files) }),
  };
}

/** Runs before schema validation, because its errors name the variable and the fix. */
function environmentOf(body: unknown): TaskEdit["environment"] {
  if (typeof body !== "object" || body === null || !Object.hasOwn(body, "environment")) {
    return undefined;
  }
  const { environment } = body as { readonly environment: unknown };
  const reading = readEnvironment(environment);
  if (reading.kind === "problems") throw environmentError(reading.problems);
  const texts = Object.entries(reading.environment);
  const values = environment as Readonly<Record<string, unknown>> | null;
  // In a submission null means the empty string; in an edit it removes the variable.
  return Object.fromEntries(
    texts.map(([name, text]) => [name, values?.[name] === null ? null : text]),
  );
}

function shapeError(body: unknown): BlanketError {
  const { sentence, field } = describeValidationError(
    EditBody,
    shape().Errors(body),
    body,
    "field",
  );
  if (field === undefined) return new BlanketError("BODY_MALFORMED", sentence);
  if (field === "type") {
    return invalid(
      field,
      "a task's type cannot be changed; cancel this task and submit a new one.",
    );
  }
  if (groupFieldNames.some((name) => name === field)) {
    return invalid(field, `${field} cannot be changed; cancel this task and submit a new one.`);
  }
  return invalid(field, sentence);
}

/**
 * Returns the revisions listed in `If-Match`, or undefined if any revision matches. Weak ETags are
 * accepted, because a compressing proxy weakens ours. So is an uploaded file's ETag.
 */
export function parseIfMatch(header: string | undefined): readonly number[] | undefined {
  if (header === undefined || header.trim() === "*") return undefined;
  return header.split(",").flatMap((tag) => {
    const revision = /^\s*(?:W\/)?"?(\d{1,15})(?:-[0-9a-f]{16})?"?\s*$/.exec(tag)?.[1];
    return revision === undefined ? [] : [Number(revision)];
  });
}
