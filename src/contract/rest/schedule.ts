import type { Static } from "typebox";

import type { Person } from "../../core/access/owner.ts";
import { personOf } from "../../core/access/person.ts";
import { adviseOnDuration, parseDuration } from "../../core/duration.ts";
import { BlanketError } from "../../core/errors.ts";
import { isTable } from "../../core/input/is-table.ts";
import { patched } from "../../core/input/merge-patch.ts";
import { hasControlCharacter } from "../../core/input/text.ts";
import { limits } from "../../core/limits.ts";
import { adviseOnTime, parseTime } from "../../core/parse-time.ts";
import type { BackfillRequest } from "../../core/schedule/change.ts";
import {
  startsWithWrapper,
  storedEnvironment,
  toEditableTask,
} from "../../core/schedule/cron-wrapper.ts";
import { choiceMark } from "../../core/schedule/kept-runs.ts";
import type { PreviewRequest, UpcomingRequest } from "../../core/schedule/upcoming.ts";
import type { DefinitionView } from "../../core/schedule/view.ts";
import { type FileAuthor, type FileReference } from "../../core/spec/file-reference.ts";
import {
  hasTicks,
  isAlways,
  type ScheduleDefinition,
  scheduleDefaults,
  type TaskTemplate,
} from "../../core/spec/schedule-definition.ts";
import type { Submission } from "../../core/spec/submission.ts";
import type { previewSchedule, upcomingTicks } from "../routes/schedules/calendar.ts";
import { type BackfillBody } from "../routes/schedules/schedules.ts";
import { fileAuthor, ScheduleFields, SchedulePerson } from "../routes/schedules/schemas.ts";
import { lazyValidator } from "../schema/compiled-once.ts";
import { relaxChoices } from "../schema/relax.ts";
import { invalid } from "../schema/text-checks.ts";
import { parseSubmission, withoutNulls } from "./submission.ts";
import { describeValidationError } from "./validation-error.ts";

/** The parsed body of `PUT /schedule/:name`. The task's uploads are resolved separately. */
export interface ParsedSchedule {
  readonly definition: Omit<ScheduleDefinition, "task">;
  readonly task: Omit<TaskTemplate, "files"> & Pick<Submission, "sealedEnvironment" | "secrets">;
  readonly paused?: boolean;
  /** From reading the task's job script. */
  readonly warnings?: readonly string[];
}

type ParsedTask = ParsedSchedule["task"] & Pick<ParsedSchedule, "warnings">;

type Fields = Readonly<Record<string, unknown>>;

const shape = lazyValidator(ScheduleFields);
const personShape = lazyValidator(SchedulePerson);
const authorShape = lazyValidator(fileAuthor);
const example = '{"when": "30 2 * * *", "task": {"type": "backup"}}';

/** A run is named after its schedule, and `last` and `all` select tasks. */
export function isScheduleName(name: string): boolean {
  const isValid = /^[A-Za-z0-9][\w.-]*$/.test(name) && name.length <= limits.nameBytesMax;
  return isValid && name !== "last" && name !== "all";
}

/** @throws FIELD_INVALID */
export function checkScheduleName(name: string): string {
  if (isScheduleName(name)) return name;
  throw invalid(
    "name",
    `${JSON.stringify(name.slice(0, 80))} is not a valid name for a schedule; use up to ${limits.nameBytesMax} letters, digits and _ . -, starting with a letter or digit, and not "last" or "all".`,
  );
}

/**
 * Validates a decoded request body. The calendar checks `when` and `timezone` later.
 * @throws BODY_MALFORMED, FIELD_INVALID, ENVIRONMENT_INVALID
 */
export function parseSchedule(body: unknown): ParsedSchedule {
  const { task, ...others } = withoutNulls(withNotifyInTask(body));
  assertNoCommand(others);
  const given = relaxChoices(ScheduleFields, others);
  if (!shape().Check(given)) {
    const { sentence, field } = describeValidationError(
      ScheduleFields,
      shape().Errors(given),
      given,
      "field",
    );
    throw invalid(field ?? "when", sentence);
  }
  const { paused } = given;
  const definition = parseDefinition(given);
  const { warnings, ...template } = parseTask(task);
  if (template.gang !== undefined && definition.nodes !== undefined) {
    throw invalid("nodes", "a gang chooses its own nodes; remove nodes or task.gang.");
  }
  return {
    definition,
    task: template,
    ...(warnings && { warnings }),
    ...(paused === undefined ? {} : { paused }),
  };
}

/** Separates the person from the rest of a `PUT`'s body. @throws BODY_MALFORMED, FIELD_INVALID */
export function splitPerson(body: unknown): { readonly person: Person; readonly rest: Fields } {
  const { account, asTaskUser, ...rest } = objectOf(body);
  const person = withoutNulls({ account, asTaskUser });
  if (personShape().Check(person)) return { person: personOf(person), rest };
  throw invalid("account", "account must be a Unix user's name, and asTaskUser true or absent.");
}

/** Like `splitPerson`, for the author of a submitted file. @throws FIELD_INVALID */
export function splitAuthor(body: Fields): { readonly author?: FileAuthor; readonly rest: Fields } {
  const { fileAuthor: author = null, ...rest } = body;
  if (author === null) return { rest };
  if (authorShape().Check(author)) return { author, rest };
  throw invalid("fileAuthor", "fileAuthor is not valid; send it as it is in the export.");
}

/** `notify` beside `task` is short for `task.notify`. @throws BODY_MALFORMED, FIELD_INVALID */
export function withNotifyInTask(body: unknown): Fields {
  const { notify, ...fields } = objectOf(body);
  const { task = {} } = fields;
  if (notify === undefined || !isTable(task)) return fields;
  if ((task["notify"] ?? null) === null) return { ...fields, task: { ...task, notify } };
  if (notify === null) return fields;
  throw invalid("notify", "both notify and task.notify are set; send only one of them.");
}

function parseDefinition(given: Static<typeof ScheduleFields>): ParsedSchedule["definition"] {
  const {
    title = "",
    catchUpWindow,
    jitter,
    startAt,
    endAt,
    keepRunsChosen,
    paused: _paused,
    ...plain
  } = given;
  const when = given.when.trim().replaceAll(/\s+/g, " ");
  const definition = {
    ...scheduleDefaults,
    ...plain,
    ...(title.trim() !== "" && { title: checkTitle(title.trim()) }),
    ...(keepRunsChosen && choiceMark(given.keepRuns)),
    when: hasTicks({ when: when.toLowerCase() }) ? when : when.toLowerCase(),
    ...(catchUpWindow === undefined
      ? {}
      : { catchUpWindowMs: durationOf("catchUpWindow", catchUpWindow) }),
    ...(jitter === undefined ? {} : { jitterMs: durationOf("jitter", jitter) }),
    ...(startAt === undefined ? {} : { startAt: timeOf("startAt", startAt) }),
    ...(endAt === undefined ? {} : { endAt: timeOf("endAt", endAt) }),
  };
  if ((definition.endAt ?? Infinity) < (definition.startAt ?? 0)) {
    throw invalid("endAt", "endAt is before startAt, so no tick would ever be due; swap them.");
  }
  if (isAlways(definition)) assertNoTickPolicy(definition);
  return definition;
}

function checkTitle(title: string): string {
  if (hasControlCharacter(title) || !title.isWellFormed())
    throw invalid("title", "title has a line break or an unprintable character; remove it.");
  const { length } = Array.from(title);
  const lengthMax = limits.scheduleTitleCharactersMax;
  if (length <= lengthMax) return title;
  throw invalid(
    "title",
    `title has ${length} characters, but the limit is ${lengthMax}; shorten it.`,
  );
}

/** A default passes, because an edit and an export send every field. */
function assertNoTickPolicy(definition: ParsedSchedule["definition"]): void {
  const { overlap, catchUp, catchUpWindowMs, jitterMs, startAt, endAt, nodes } = definition;
  const usePause = "remove it, and use `blanket schedule pause` and `resume`";
  const advice = {
    overlap: overlap !== scheduleDefaults.overlap && "runs never overlap, so leave it at skip",
    catchUp: catchUp !== scheduleDefaults.catchUp && "leave it at latest",
    catchUpWindow: catchUpWindowMs !== scheduleDefaults.catchUpWindowMs && "leave it at 1h",
    jitter: jitterMs !== scheduleDefaults.jitterMs && "leave it at 0",
    startAt: startAt !== undefined && usePause,
    endAt: endAt !== undefined && usePause,
  };
  for (const [field, text] of Object.entries(advice)) {
    if (text)
      throw invalid(field, `${field} does not apply to @always, which has no ticks; ${text}.`);
  }
  if (typeof nodes !== "number") return;
  const problem = `nodes is ${nodes}, but @always keeps one run, or one on every node`;
  throw invalid("nodes", `${problem}; remove nodes, or use "all" (--on-every-node) with tags.`);
}

/** Other schedulers take a command here, so say how to write one. */
function assertNoCommand(fields: Fields): void {
  if (!Object.hasOwn(fields, "command")) return;
  throw invalid(
    "command",
    'there is no field command; write "task": {"type": "bash_task", "environment": {"DEFAULT_COMMAND": "…"}}, or name another task type.',
  );
}

function parseTask(task: unknown): ParsedTask {
  if (!isTable(task)) throw invalid("task", `the field task must be an object, as in ${example}.`);
  const { cron, cronInput = null, cronUser = null, ...rest } = task;
  const template = parseTemplate(rest);
  const texts = withoutNulls({ cronInput, cronUser });
  if (typeof (cron ?? false) !== "boolean")
    throw invalid("task.cron", "task.cron must be true or false.");
  for (const [name, value] of Object.entries(texts)) {
    const field = `task.${name}`;
    if (cron !== true) throw invalid(field, `${field} needs "cron": true; add that, or remove it.`);
    if (typeof value !== "string") throw invalid(field, `${field} must be a string.`);
  }
  if (cron !== true) return template;
  if (template.type !== "bash_task" || template.environment["DEFAULT_COMMAND"] === undefined)
    throw invalid(
      "task.cron",
      "task.cron needs a bash_task with a DEFAULT_COMMAND; add one, or remove cron.",
    );
  return parseTemplate({ ...rest, environment: storedEnvironment({ ...template, ...texts }) });
}

/**
 * Applies a patch to an imported job as users see it. An import sends the wrapper, and another
 * type has no use for it, so those patches apply to the stored form.
 */
export function patchSchedule(before: DefinitionView, patch: Fields): Fields {
  const { task } = patch;
  const { type = before.task.type, environment } = isTable(task) ? task : {};
  const command = isTable(environment) && environment["DEFAULT_COMMAND"];
  const isNew = typeof command === "string";
  const isStored = !isTable(task) || type !== "bash_task" || (isNew && startsWithWrapper(command));
  const base = isStored ? before.task : toEditableTask(before.task);
  // Only a new command's directives are read, so any stored schedule can be paused or moved.
  const unread = type === "bash_task" && !isNew && { jobScript: "" };
  return mergePatch({ ...before, task: { ...base, ...unread } }, patch);
}

const addHere = "use `blanket schedule add --replace --here`";

/**
 * Takes the marks of sealed variables out of a patched schedule. Returns those of the `files` from
 * before the `patch` that it keeps.
 * @throws FIELD_INVALID
 */
export function splitSealed(
  body: Fields,
  patch: Fields,
  files: readonly FileReference[],
): { readonly sealed: readonly FileReference[]; readonly rest: Fields } {
  if (!isTable(body["task"])) return { sealed: [], rest: body };
  const { hasSealedEnvironment, secretNames, ...task } = body["task"];
  if (Object.hasOwn(task, "sealedEnvironment"))
    throw invalid("task.sealedEnvironment", `an edit cannot seal an environment; ${addHere}.`);
  const names: readonly unknown[] = Array.isArray(secretNames) ? secretNames : [];
  if (names.some((name) => !files.some(({ secret }) => secret === name))) throw secretsNotCopied();
  const variables = isTable(patch["task"]) ? patch["task"]["environment"] : undefined;
  const isUnset = (name: string) => isTable(variables) && variables[name] === null;
  const sealed = files.filter(({ isEnvironment, secret }) =>
    secret === undefined
      ? isEnvironment && hasSealedEnvironment
      : names.includes(secret) && !isUnset(secret),
  );
  return { sealed, rest: { ...body, task } };
}

function secretsNotCopied() {
  const message =
    "secrets cannot be copied; pass their values again, with `blanket schedule add --secret NAME` or in task.secrets.";
  return invalid("task.secretNames", message);
}

function parseTemplate(task: Fields): ParsedTask {
  assertNoCommand(task);
  if (Object.hasOwn(task, "hasSealedEnvironment"))
    throw invalid(
      "task.hasSealedEnvironment",
      `a sealed environment cannot be copied; ${addHere}.`,
    );
  if (Object.hasOwn(task, "secretNames")) throw secretsNotCopied();
  const { key, notBefore, expires, after, array, ...template } = parseSubmission(task);
  if (after !== undefined || array !== undefined) {
    const [field, what] =
      after === undefined ? ["array", "be an array"] : ["after", "have dependencies"];
    throw invalid(
      `task.${field}`,
      `a schedule's task cannot ${what}; write a task type with steps, and schedule that workflow.`,
    );
  }
  if (template.interactive === true || template.here === true)
    throw invalid("task.interactive", "a schedule's task has no client to wait for; use tty.");
  if (key !== undefined) {
    throw invalid(
      "task.key",
      "a schedule's task cannot have a key; each tick already runs only once.",
    );
  }
  if (notBefore === undefined && expires === undefined) return template;
  const field = notBefore === undefined ? "expires" : "notBefore";
  throw invalid(
    `task.${field}`,
    `a schedule's task cannot have ${field}; use the schedule's startAt and endAt.`,
  );
}

/** @throws FIELD_INVALID */
export function parseBackfill({
  from,
  to,
  again = false,
}: Static<typeof BackfillBody>): BackfillRequest {
  return { from: timeOf("from", from), to: to === undefined ? Infinity : timeOf("to", to), again };
}

/** @throws FIELD_INVALID */
export function parsePreview({
  name = "",
  count = 5,
  ...fields
}: Static<typeof previewSchedule.query>): PreviewRequest {
  return { ...parseDefinition(fields), name, count };
}

/** @throws FIELD_INVALID */
export function parseUpcoming({
  within = "24h",
  step,
  limit = 50,
}: Static<typeof upcomingTicks.query>): UpcomingRequest {
  const withinMs = durationOf("within", within);
  if (withinMs === 0) throw invalid("within", "within is 0; give a duration such as 24h.");
  const stepMs = step === undefined ? Math.ceil(withinMs / 96) : durationOf("step", step);
  if (withinMs <= stepMs * limits.calendarItemsMax) return { withinMs, stepMs, limit };
  const message = `${within} has more than ${limits.calendarItemsMax} steps of ${step}; give a longer step.`;
  throw invalid("step", message);
}

/** JSON Merge Patch (RFC 7396). @throws BODY_MALFORMED if the patch is not an object */
export function mergePatch(target: object, patch: unknown): Fields {
  return patched(target, objectOf(patch));
}

function objectOf(body: unknown): Fields {
  if (isTable(body)) return body;
  throw new BlanketError("BODY_MALFORMED", `the body must be a JSON object, such as ${example}.`);
}

function durationOf(field: string, given: string | number): number {
  return parseDuration(given) ?? refuse(field, given, `duration; ${adviseOnDuration(given)}`);
}

function timeOf(field: string, given: string | number): number {
  return parseTime(given) ?? refuse(field, given, `time; ${adviseOnTime(given)}`);
}

function refuse(field: string, given: unknown, expected: string): never {
  const shown = JSON.stringify(given).slice(0, 80);
  throw invalid(field, `${field} is ${shown}, which is not a valid ${expected}.`);
}
