import { Compile } from "typebox/compile";

import { ignoresDirectives, jobScriptVariable } from "../../core/driver/batch.ts";
import { BlanketError } from "../../core/errors.ts";
import { isTable } from "../../core/input/is-table.ts";
import { exceedsBytes, hasControlCharacter } from "../../core/input/text.ts";
import { assertSameDirectives, withJobScript } from "../../core/job-script/apply.ts";
import { type JobScript, readJobScript } from "../../core/job-script/read.ts";
import { limits } from "../../core/limits.ts";
import type { QueuedSubmission, Submission } from "../../core/spec/submission.ts";
import { isSubmittedType } from "../../core/spec/submitted-file.ts";
import { canNeverStart } from "../../core/spec/user-fields.ts";
import { callerProblem } from "../../core/task-type/caller-process.ts";
import { environmentError, readEnvironment } from "../../core/task-type/environment.ts";
import { SubmitBody } from "../routes/submit.ts";
import { relaxChoices } from "../schema/relax.ts";
import { invalid, parseTags } from "../schema/text-checks.ts";
import { parseCommand } from "./command-field.ts";
import { parseArray, parseDependencies } from "./group-fields.ts";
import { parseTaskSecrets } from "./task-secrets.ts";
import { parseUserFields, type UserFieldsBody } from "./user-fields.ts";
import { describeValidationError } from "./validation-error.ts";

/** The parsed body of `POST /task/`. Uploaded files are passed separately. */
export type ParsedSubmission = Omit<Submission, "files"> & Pick<QueuedSubmission, "warnings">;

const shape = Compile(SubmitBody);

/**
 * Validates a decoded request body. `headerKey` is the `Idempotency-Key` header, an alternative to
 * the field `key`.
 *
 * @throws BODY_MALFORMED if the body is not an object
 * @throws FIELD_INVALID if a field is unknown, missing or invalid
 * @throws ENVIRONMENT_INVALID for a nested value, a NUL byte or an invalid variable name
 */
export function parseSubmission(body: unknown, headerKey?: string): ParsedSubmission {
  const { array, others } = splitArray(body);
  const given = relaxChoices(SubmitBody, others);
  const variables = environmentOf(given);
  const secrets = parseTaskSecrets(given);
  if (!shape.Check(given)) throw shapeError(given);
  const { type } = given;
  checkType(type);
  const { environment, command } = parseCommand(given, variables, array !== undefined);
  const key = parseKey(given.key, headerKey);
  const script = jobScriptOf(given, environment);
  const fields = script ? fieldsBesideScript(given) : parseUserFields(given);
  if (canNeverStart(fields)) {
    throw invalid(
      "expires",
      "expires must be later than notBefore, or the task could never start.",
    );
  }
  const after = parseDependencies(given);
  const { gang } = given;
  if (gang !== undefined && array !== undefined) {
    throw invalid("gang", "a task cannot be both a gang and an array; remove gang or array.");
  }
  const submission = {
    type,
    environment,
    ...(command && { command }),
    ...secrets,
    tags: parseTags(given.tags),
    ...(key === undefined ? {} : { key }),
    ...fields,
    ...parseSealed(given.sealedEnvironment, fields),
    ...(after === undefined ? {} : { after }),
    ...(array === undefined ? {} : { array: parseArray(array, environment) }),
    ...(gang === undefined ? {} : { gang }),
  };
  if (script === undefined) return submission;
  // This comes before any check of the caller's rights, which must see what the script asks for.
  const applied = withJobScript(submission, script);
  return { ...applied.submission, warnings: applied.warnings };
}

/** Undefined unless the task runs a script whose directives have yet to be read. */
function jobScriptOf(
  { type, jobScript, driver }: { type: string; jobScript?: string; driver?: string },
  environment: Submission["environment"],
): JobScript | undefined {
  if (jobScript !== undefined && type !== "bash_task")
    throw invalid("jobScript", "only a bash_task can have a jobScript; use the keys of the type.");
  const mark = environment[jobScriptVariable];
  if (type !== "bash_task" || mark === ignoresDirectives) return undefined;
  const script = readJobScript(jobScript ?? environment["DEFAULT_COMMAND"] ?? "", driver);
  if (script === undefined || mark === undefined) return script;
  assertSameDirectives(mark, script);
  return undefined;
}

/** As in an edit, a resource that is null is removed: here from those of the script. */
function fieldsBesideScript({ resources = {}, ...others }: UserFieldsBody) {
  const fields = parseUserFields({ ...others, resources: withoutNulls(resources) });
  const none = Object.fromEntries(Object.keys(resources).map((name) => [name, 0]));
  return { ...fields, resources: { ...none, ...fields.resources } };
}

/** The messages never quote a value. */
function parseSealed(
  sealedEnvironment: Submission["sealedEnvironment"],
  { cwd, interactive, here }: Partial<Submission>,
): Pick<Submission, "sealedEnvironment"> {
  if (sealedEnvironment === undefined) return {};
  const field = "sealedEnvironment";
  if (cwd === undefined) throw invalid(field, `${field} needs cwd; add the caller's directory.`);
  if (interactive === true || here === true)
    throw invalid(field, `an interactive task cannot have a ${field}; use here instead.`);
  for (const [name, value] of Object.entries(sealedEnvironment)) {
    if (/^[^=\0]+$/.test(name) && !value.includes("\0")) continue;
    const shown = JSON.stringify(name.split("=", 1)[0]?.slice(0, 80));
    throw invalid(field, `the variable ${shown} has a NUL byte, or no valid name; leave it out.`);
  }
  const problem = callerProblem(sealedEnvironment);
  if (problem !== undefined) throw invalid(field, problem);
  return { sealedEnvironment };
}

function splitArray(body: unknown): { readonly array?: unknown; readonly others: unknown } {
  if (!isTable(body)) return { others: body };
  const { array, ...others } = withoutNulls(body);
  return { array, others };
}

/** Clients that serialize every field of a struct send null for the unset ones. */
export function withoutNulls<T>(fields: Readonly<Record<string, T>>): Record<string, T> {
  return Object.fromEntries(Object.entries(fields).filter(([, value]) => value !== null));
}

/** Runs before schema validation, because its errors name the variable and the fix. */
function environmentOf(given: unknown): Readonly<Record<string, string>> {
  if (typeof given !== "object" || given === null || !Object.hasOwn(given, "environment")) {
    return {};
  }
  const reading = readEnvironment((given as { readonly environment: unknown }).environment);
  if (reading.kind === "problems") throw environmentError(reading.problems);
  return reading.environment;
}

function shapeError(given: unknown): BlanketError {
  const { sentence, field } = describeValidationError(
    SubmitBody,
    shape.Errors(given),
    given,
    "field",
  );
  if (field === undefined) return new BlanketError("BODY_MALFORMED", sentence);
  if (field === "type" && (given as { readonly type?: unknown }).type === undefined) {
    return invalid(
      field,
      'the field type is missing; name a task type, such as {"type": "bash_task"}.',
    );
  }
  return invalid(field, sentence);
}

function checkType(type: string): void {
  if (type.trim() === "") throw invalid("type", "the field type is empty; name a task type.");
  if (exceedsBytes(type, limits.typeNameBytesMax)) {
    throw invalid(
      "type",
      `type is longer than ${limits.typeNameBytesMax} bytes; check the task type's name.`,
    );
  }
  if (isSubmittedType(type)) return;
  if (hasControlCharacter(type) || /[/\\]/.test(type)) {
    throw invalid(
      "type",
      "type contains /, \\ or a control character; give a task type's name, not a path.",
    );
  }
}

function parseKey(field: string | undefined, header: string | undefined): string | undefined {
  if (field !== undefined && header !== undefined && field !== header) {
    throw invalid(
      "key",
      "the field key and the Idempotency-Key header differ; send only one of them.",
    );
  }
  const key = field ?? header;
  if (key === undefined) return undefined;
  if (key === "" || exceedsBytes(key, limits.keyBytesMax) || hasControlCharacter(key)) {
    throw invalid(
      "key",
      `key must be 1 to ${limits.keyBytesMax} bytes long and contain no control characters.`,
    );
  }
  return key;
}
