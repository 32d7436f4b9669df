import { BlanketError } from "../../../core/errors.ts";
import { scriptsRunBy } from "../../../core/job-script/find.ts";
import { limits } from "../../../core/limits.ts";
import { dataPart, fileHead, ownBoundary } from "../../../core/output/part-name.ts";
import { executableType } from "../../../core/spec/file-reference.ts";
import { directivePattern } from "../../../core/task-type/directives.ts";
import { isMasked, isSecretName, masked } from "../../../core/task-type/mask.ts";
import type { VariableRow } from "../../task-form/changes.ts";
import { commandVariable, type FormType, isCommand } from "../../task-form/form-type.ts";
import { formMessage, variableProblems } from "../../task-form/messages.ts";
import { optionNames, type OptionName, type Problems } from "../../task-form/options.ts";
import { nested, optionAt, type Reading, readOption } from "../../task-form/texts.ts";
import { staleItemProblem } from "./copied-item.ts";
import { type Draft, type Upload } from "./draft.ts";
import { randomUuid } from "./uuid.ts";

export interface Submission {
  readonly type: string;
  readonly environment: Readonly<Record<string, string>>;
  readonly secrets?: Readonly<Record<string, string>>;
  readonly options: readonly {
    readonly name: OptionName;
    readonly value: unknown;
    readonly words: readonly string[];
  }[];
  readonly uploads: readonly Upload[];
  /** The submission leaves out the fields that have a problem, and must not be sent then. */
  readonly problems: Problems;
}

const itemOptions: readonly OptionName[] = ["range", "each", "matrix", "everyNode"];

export function submissionOf(draft: Draft, type: FormType, now = Date.now()): Submission {
  const problems: Record<string, string> = {};
  const read = optionNames.flatMap((name) => {
    const text = draft.options[name]?.trim() ?? "";
    if (text === "") return [];
    const reading = exactReading(draft, name) ?? readOption(name, text);
    if (!("problem" in reading)) return { name, ...reading };
    problems[name] = reading.problem;
    return [];
  });
  if (Date.parse(draft.options.expires ?? "") <= now)
    problems["expires"] = "This time has passed, so the task would never start. Enter a later one.";
  const isSet = (name: OptionName) => Boolean(draft.options[name]?.trim());
  if (!itemOptions.some(isSet)) {
    const ask = "Enter the items of the array: a range here, or a file of items, or a matrix.";
    if (draft.needsItems) problems["range"] = ask;
    else if ((["maxParallel", "maxFailures", "pack", "batch"] as const).some(isSet))
      problems["range"] = `${ask} For a single task, clear the array's limits.`;
  }
  const own = read.find(({ name }) => name === "driverOptions")?.value ?? {};
  const [hidden] = Object.entries(own).find(([, value]) => isMasked(String(value))) ?? [];
  if (hidden !== undefined) {
    problems["driverOptions"] =
      `The value of ${hidden} is hidden, so it was not copied. Enter it again.`;
  }
  const environment = environmentOf(draft, type, problems);
  const secrets = secretsOf(draft, problems);
  return {
    type: type.name,
    environment,
    ...(Object.keys(secrets).length > 0 && { secrets }),
    options: read,
    uploads: draft.uploads,
    problems,
  };
}

/** The original's value, unless the user has changed the option. */
function exactReading({ exact, options: texts }: Draft, name: OptionName): Reading | undefined {
  const copied = exact?.[name];
  return copied !== undefined && copied.text === texts[name] ? copied.reading : undefined;
}

function secretsOf(draft: Draft, problems: Record<string, string>): Record<string, string> {
  const secrets = new Map<string, string>();
  for (const { name: typed, value } of draft.secrets.filter(isFilled)) {
    const name = typed.trim();
    if (name === "") problems["$"] = "Enter a name for this secret.";
    else if (secrets.has(name)) problems[`$${name}`] = `${name} is set twice.`;
    else if (value === "") problems[`$${name}`] = `Enter the value of ${name}.`;
    if (name !== "") secrets.set(name, value);
  }
  return Object.fromEntries(secrets);
}

function isFilled({ name, value }: VariableRow): boolean {
  return name.trim() !== "" || value !== "";
}

/** A mask comes from the original or from a stored draft, unless the node would show the value. */
function lacksValue({ hidden }: Draft, name: string, value: string): boolean {
  if (hidden.has(name)) return value === "" || isMasked(value);
  if (name === commandVariable) return false;
  return value === masked ? isSecretName(name) : isMasked(value);
}

function environmentOf(
  draft: Draft,
  type: FormType,
  problems: Record<string, string>,
): Submission["environment"] {
  const environment = new Map<string, string>();
  const declared = type.variables.map(({ name }) => ({
    name,
    value: draft.values.get(name) ?? "",
  }));
  const extras = draft.extras.filter(isFilled);
  for (const { name: typed, value } of [
    ...declared.filter((each) => each.value !== "" || draft.hidden.has(each.name)),
    ...extras,
  ]) {
    const name = typed.trim();
    if (name === "") problems["$"] = "Enter a name for this variable.";
    else if (environment.has(name)) problems[`$${name}`] = `${name} is set twice.`;
    else if (lacksValue(draft, name, value)) {
      problems[`$${name}`] =
        `The value of ${name} is hidden, so it was not copied. Enter it again.`;
    } else environment.set(name, value);
  }
  for (const { name } of declared) {
    if (isCommand(type.name, name) && !environment.get(name)?.trim())
      problems[`$${name}`] ??= "Enter a command.";
  }
  const variables = Object.fromEntries(environment);
  const stale = staleItemProblem(draft.item, variables);
  if (stale !== undefined) problems["$BLANKET_ITEM"] = stale;
  return variables;
}

/** The JSON of `POST /task/`. Files from this device go beside it, as parts. */
export function bodyOf({
  type,
  environment,
  secrets,
  options: given,
  uploads,
}: Submission): object {
  const { [commandVariable]: command, ...others } = environment;
  const hasCommand = command !== undefined && isCommand(type, commandVariable);
  const variables = hasCommand ? others : environment;
  const body = {
    type,
    ...(hasCommand && { command }),
    ...(Object.keys(variables).length > 0 && { environment: variables }),
    ...(secrets && { secrets }),
    ...nested(given),
  };
  const stored = uploads.flatMap((upload) => {
    if ("content" in upload) return [];
    const { path, sha256, unpack, executable, modifiedAt, times, git } = upload;
    return { path, sha256, unpack, executable, private: upload.private, modifiedAt, times, git };
  });
  return stored.length === 0 ? body : { ...body, uploads: stored };
}

/** The text of the job script that the command runs, if that is a file from this device. */
export async function jobScriptOf({ type, environment, uploads }: Submission) {
  const command = isCommand(type, commandVariable) ? environment[commandVariable] : undefined;
  for (const { path } of scriptsRunBy(command ?? "")) {
    const upload = uploads.find((one) => one.path === path.replace(/^\.\//, ""));
    if (upload === undefined || !("content" in upload)) continue;
    const text = await upload.content.slice(0, limits.jobScriptBytesMax).text();
    if (directivePattern.test(text)) return text;
  }
  return undefined;
}

/** `FormData` would not do, because it sends the names `a"b` and `a%22b` alike. */
export function requestBody(submission: Submission, jobScript?: string): object {
  const files = submission.uploads.filter((upload) => "content" in upload);
  if (files.length === 0) return bodyOf(submission);
  const boundary = ownBoundary(randomUuid());
  const parts = files.flatMap(({ path, content, executable }) => {
    const type = executable ? executableType : undefined;
    return [
      fileHead(boundary, { path, destination: path, filename: "file", type }),
      content,
      "\r\n",
    ];
  });
  const data = dataPart(boundary, JSON.stringify({ ...bodyOf(submission), jobScript }));
  return new Blob([data, ...parts, `--${boundary}--\r\n`], {
    type: `multipart/form-data; boundary=${boundary}`,
  });
}

/** Assigns an error of the node to the fields that caused it. Empty if it names none. */
export function problemsOf(error: unknown, submission: Submission): Problems {
  if (!(error instanceof BlanketError)) return {};
  const { code, details, message } = error;
  if (code === "VARIABLE_MISSING" || code === "ENVIRONMENT_INVALID") return variableProblems(error);
  if (code.startsWith("UPLOAD_")) return { files: message };
  if (code.startsWith("TYPE_") || code === "SECRET_MISSING") return { type: message };
  const field =
    code === "TASK_UNKNOWN" || code === "ID_AMBIGUOUS"
      ? dependencyOn(details["id"], submission)
      : details["field"];
  if (typeof field !== "string") return {};
  if (field === "command") return { [`$${commandVariable}`]: formMessage(error) };
  const name = optionAt(
    field,
    message,
    submission.options.map((option) => option.name),
  );
  return { [name === "uploads" ? "files" : name]: formMessage(error) };
}

function dependencyOn(id: unknown, { options: given }: Submission): string | undefined {
  const fields = given.filter(({ name }) => name.startsWith("after"));
  const named = fields.find(({ value }) => (value as unknown[]).includes(id));
  return (named ?? fields[0])?.name;
}
