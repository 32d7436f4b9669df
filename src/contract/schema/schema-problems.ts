import { didYouMean } from "../../core/did-you-mean.ts";
import { isTable } from "../../core/input/is-table.ts";
import { adviseOnSize } from "../../core/input/size.ts";
import { limits } from "../../core/limits.ts";
import type { TypeProblem } from "../../core/task-type/task-type.ts";
import { propertyOf, type SchemaNode } from "./relax.ts";

/** A validation error from a compiled TypeBox schema. */
interface SchemaError {
  readonly keyword: string;
  /** JSON pointer into the value. */
  readonly instancePath: string;
  readonly params: object;
}

/** Schema-specific wording. All paths are without array indexes, such as `environment.default`. */
export interface KeyWords {
  /** A custom message for an unknown key. */
  unknown(path: string): string | undefined;
  /** What to write instead of an unknown key of the table at `path`. */
  advise?(path: string, key: string): string | undefined;
  /** A custom message for an invalid value. */
  misfit(path: string): string | undefined;
}

interface Validator {
  Type(): object;
  Errors(value: unknown): readonly SchemaError[];
}

/**
 * Describes what is wrong with an invalid document. Each problem has the path of its key. `root` is
 * the document's own path, if it is a table inside a file.
 */
export function schemaProblems(
  validator: Validator,
  document: unknown,
  words: KeyWords,
  root = "",
): readonly TypeProblem[] {
  const problems: TypeProblem[] = [];
  /** Messages that quote the value. They are used only if validation rejects it. */
  const messages = new Map<string, string>();

  /** TypeBox stops after eight errors, so unknown keys are reported here and removed. */
  function known(schema: SchemaNode, value: unknown, path: string): unknown {
    const { items, properties } = schema;
    const fault = typeof value === "string" ? faultOf(schema, value) : undefined;
    if (fault !== undefined) messages.set(path, `${path} ${fault}.`);
    if (items !== undefined && Array.isArray(value)) {
      return value.map((item, index) => known(items, item, `${path}[${index}]`));
    }
    if (properties === undefined || !isTable(value)) return value;
    const entries = Object.entries(value).flatMap(([key, child]) => {
      const property = propertyOf(schema, key);
      if (property !== undefined) return [[key, known(property, child, join(path, key))]];
      problems.push(unknownKey(path, key, Object.keys(properties), words));
      return [];
    });
    return Object.fromEntries(entries);
  }

  for (const error of validator.Errors(known(validator.Type(), document, root))) {
    const path = keyPath(error.instancePath, root);
    const message = messages.get(path);
    problems.push(
      ...(message === undefined ? describe(error, path, words) : [{ message, key: path }]),
    );
  }
  return problems;
}

/** Keeps the first problems, and says how many more there are. */
export function firstProblems(problems: readonly TypeProblem[]): readonly TypeProblem[] {
  const more = problems.length - limits.fileProblemsMax;
  if (more <= 1) return problems;
  return [
    ...problems.slice(0, limits.fileProblemsMax),
    { message: `there are ${more} more problems.` },
  ];
}

function faultOf({ holds, enum: choices }: SchemaNode, text: string): string | undefined {
  if (holds === "size") return `is not a valid size: ${adviseOnSize(text)}`;
  const shown = JSON.stringify(text.slice(0, limits.valueCharactersMax));
  return choices && `must be one of ${choices.join(", ")}, not ${shown}`;
}

function describe(error: SchemaError, path: string, words: KeyWords): readonly TypeProblem[] {
  const params = error.params as Readonly<Record<string, unknown>>;
  if (error.keyword === "required") {
    return strings(params["requiredProperties"]).map((key) => ({
      message: `${join(path, key)} is missing: add it.`,
      key: join(path, key),
    }));
  }
  const message =
    words.misfit(bare(path)) ?? `${path || "the file"} ${misfit(error.keyword, params)}.`;
  return [path === "" ? { message } : { message, key: path }];
}

function strings(value: unknown): readonly string[] {
  return Array.isArray(value) ? value.filter((item) => typeof item === "string") : [];
}

/** Converts `/environment/default/0/name` to `environment.default[0].name`. */
function keyPath(pointer: string, root: string): string {
  return pointer
    .split("/")
    .slice(1)
    .map((key) => key.replaceAll("~1", "/").replaceAll("~0", "~"))
    .reduce(
      (path, key) => (/^\d+$/.test(key) && path !== "" ? `${path}[${key}]` : join(path, key)),
      root,
    );
}

function join(path: string, key: string): string {
  return path === "" ? key : `${path}.${key}`;
}

function bare(path: string): string {
  return path.replaceAll(/\[\d+\]/g, "");
}

function unknownKey(
  path: string,
  given: string,
  known: readonly string[],
  words: KeyWords,
): TypeProblem {
  const key = given.slice(0, limits.valueCharactersMax);
  const whole = join(path, key);
  const where = path === "" ? "" : ` in ${path}`;
  const advice = words.advise?.(bare(path), key) ?? adviseOnTypo(key, known);
  return {
    message: words.unknown(bare(whole)) ?? `unknown key ${key}${where}: ${advice}`,
    key: whole,
  };
}

function adviseOnTypo(key: string, known: readonly string[]): string {
  const close = didYouMean(key, known);
  if (close !== undefined) return `did you mean ${close}?`;
  return known.length === 0 ? "remove it." : `remove it, or use one of ${known.join(", ")}.`;
}

/** The rest of the message after the key. Covers the keywords that Blanket's schemas use. */
function misfit(keyword: string, params: Readonly<Record<string, unknown>>): string {
  switch (keyword) {
    case "type":
      return `must be ${typeWords(params["type"])}`;
    case "enum":
      return `must be one of ${strings(params["allowedValues"]).join(", ")}`;
    case "minimum":
      return `must be at least ${String(params["limit"])}`;
    case "maximum":
      return `must be at most ${String(params["limit"])}`;
    case "minLength":
    case "minItems":
      return "must not be empty";
    case "maxItems":
      return `must have at most ${String(params["limit"])} entries`;
    case "pattern":
      return `does not match ${String(params["pattern"])}`;
    default:
      return "is not valid";
  }
}

const typeNames: Readonly<Record<string, string>> = {
  string: "a string",
  number: "a number",
  integer: "an integer",
  boolean: "true or false",
  array: "an array",
  object: "a table",
};

function typeWords(type: unknown): string {
  const names = Array.isArray(type) ? strings(type) : [String(type)];
  return names.map((name) => typeNames[name] ?? name).join(" or ");
}
