import { didYouMean } from "../../core/did-you-mean.ts";
import type { TypeProblem } from "../../core/task-type/task-type.ts";

/** A validation error from a compiled TypeBox schema. */
export interface SchemaError {
  readonly keyword: string;
  /** JSON pointer into the value. */
  readonly instancePath: string;
  readonly params: object;
}

/** Schema-specific wording. All paths are without array indexes, such as `environment.default`. */
export interface KeyWords {
  /** The valid keys of the table at `path`. */
  keysAt(path: string): readonly string[] | undefined;
  /** A custom message for an unknown key. */
  unknown(path: string): string | undefined;
  /** A custom message for an invalid value. */
  misfit(path: string): string | undefined;
}

/** Converts schema errors to messages, each with the path of its key. */
export function schemaProblems(errors: readonly SchemaError[], words: KeyWords): TypeProblem[] {
  return errors.flatMap((error) => {
    const path = keyPath(error.instancePath);
    const params = error.params as Readonly<Record<string, unknown>>;
    switch (error.keyword) {
      // TypeBox reports an unknown key twice: here and as `additionalProperties`.
      case "boolean":
        return [];
      case "additionalProperties":
        return strings(params["additionalProperties"]).map((key) => unknownKey(path, key, words));
      case "required":
        return strings(params["requiredProperties"]).map((key) => ({
          message: `${join(path, key)} is missing: add it.`,
          key: join(path, key),
        }));
      default: {
        const message =
          words.misfit(bare(path)) ?? `${path || "the file"} ${misfit(error.keyword, params)}.`;
        return [path === "" ? { message } : { message, key: path }];
      }
    }
  });
}

function strings(value: unknown): readonly string[] {
  return Array.isArray(value) ? value.filter((item) => typeof item === "string") : [];
}

/** Converts `/environment/default/0/name` to `environment.default[0].name`. */
function keyPath(pointer: string): string {
  return pointer
    .split("/")
    .slice(1)
    .map((key) => key.replaceAll("~1", "/").replaceAll("~0", "~"))
    .reduce(
      (path, key) => (/^\d+$/.test(key) && path !== "" ? `${path}[${key}]` : join(path, key)),
      "",
    );
}

function join(path: string, key: string): string {
  return path === "" ? key : `${path}.${key}`;
}

function bare(path: string): string {
  return path.replaceAll(/\[\d+\]/g, "");
}

function unknownKey(path: string, key: string, words: KeyWords): TypeProblem {
  const whole = join(path, key);
  return { message: words.unknown(bare(whole)) ?? unknownMessage(path, key, words), key: whole };
}

function unknownMessage(path: string, key: string, words: KeyWords): string {
  const known = words.keysAt(bare(path)) ?? [];
  const close = didYouMean(key, known);
  const where = path === "" ? "" : ` in ${path}`;
  if (close !== undefined) return `unknown key ${key}${where}: did you mean ${close}?`;
  return `unknown key ${key}${where}: remove it, or use one of ${known.join(", ")}.`;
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
