import { BlanketError } from "../../core/errors.ts";
import { batchConflict } from "../../core/group/batch/refusals.ts";
import { inlineItems, parseRanges } from "../../core/group/inline-items.ts";
import { outputPatternProblem } from "../../core/input/output-patterns.ts";
import { quoted } from "../../core/input/text.ts";
import { limits } from "../../core/limits.ts";
import type { Axis, InlineItems, StepItems } from "../../core/spec/array.ts";
import { isPackSize, packSizes } from "../../core/spec/pack.ts";
import type { Step } from "../../core/task-type/task-type.ts";
import { isVariableName, nameAdvice, scalarText } from "../../core/task-type/variable.ts";
import { eachForms, type StepTable } from "./step-schema.ts";
import type { Note } from "./variables.ts";

const itemKeys = ["each", "matrix", "array"] as const;

export function isArrayStep(table: StepTable): boolean {
  return table.gang !== undefined || itemKeys.some((key) => table[key] !== undefined);
}

/** The source of items that `each` names, if it is a table with keys that go together. */
export function eachSourceOf({ each }: StepTable): StepItems<string> | undefined {
  if (each === undefined || Array.isArray(each)) return undefined;
  const { step = "", follow = "", variable = "", data = "" } = each;
  const [file = "", files = ""] = [each.file, each.files].map((path) =>
    path?.replace(/^(?:\.\/+)+/, ""),
  );
  const forms: Readonly<Record<string, StepItems<string>>> = {
    "file,step": { kind: "output", step, file },
    "files,step": { kind: "parts", step, files },
    follow: { kind: "follow", step: follow },
    file: { kind: "sheet", file },
    files: { kind: "glob", files },
    data: { kind: "data", files: data },
    variable: { kind: "variable", name: variable },
  };
  return forms[Object.keys(each).toSorted().join()];
}

/** The step from which the items come, if any. */
export function itemsStepOf(table: StepTable): string | undefined {
  const source = eachSourceOf(table);
  return source && "step" in source ? source.step : undefined;
}

/** Reads the keys that make a step an array. */
export function readArray(
  table: StepTable,
  note: Note,
): Pick<Step, "items" | "itemName" | "maxParallel" | "maxFailures" | "pack" | "batch"> {
  const [key, second] = itemKeys.filter((each) => table[each] !== undefined);
  if (key === undefined) {
    for (const limit of ["as", "max_parallel", "max_failures", "pack", "batch"] as const) {
      if (table[limit] === undefined) continue;
      note(limit, `${limit} applies only to an array: add each, matrix or array, or remove it.`);
    }
    return {};
  }
  if (second !== undefined) note(second, `${second} cannot be combined with ${key}: remove one.`);
  const { max_parallel: maxParallel, max_failures: maxFailures, pack, batch } = table;
  if (pack !== undefined && !isPackSize(pack)) note("pack", `pack must be ${packSizes}.`);
  if (batch !== undefined) checkBatch(table, note);
  try {
    return {
      items: readItems(table, note),
      ...(table.as !== undefined && { itemName: checkOwnName("as", table.as, note) }),
      ...(maxParallel !== undefined && { maxParallel }),
      ...(maxFailures !== undefined && { maxFailures }),
      ...(isPackSize(pack) && { pack }),
      ...(batch !== undefined && { batch }),
    };
  } catch (error) {
    if (!(error instanceof BlanketError)) throw error;
    note(key, error.message);
    return {};
  }
}

function checkBatch(table: StepTable, note: Note): void {
  const source = eachSourceOf(table);
  const conflict =
    source?.kind === "follow"
      ? `a follower gets the batches of the step that it follows: set batch in ${source.step} instead.`
      : batchConflict({ pack: table.pack, itemName: table.as });
  if (conflict !== undefined) note("batch", conflict);
}

/** Reads the key that makes a step a gang. */
export function readGang(table: StepTable, note: Note): Pick<Step, "gang"> {
  const { gang } = table;
  if (gang === undefined) return {};
  const other = [...itemKeys, ...(["creates", "same_node_as"] as const)].find(
    (key) => table[key] !== undefined,
  );
  if (other !== undefined) note("gang", `gang cannot be combined with ${other}: remove one.`);
  else if (table.command === undefined && table.type === undefined) {
    note("gang", "wait_for cannot run as a gang: add command or type, or remove gang.");
  }
  return { gang };
}

/** @throws FIELD_INVALID */
function readItems(table: StepTable, note: Note): NonNullable<Step["items"]> {
  const source = eachSourceOf(table);
  if (source !== undefined) return checkSource(source, note);
  if (table.each !== undefined && !Array.isArray(table.each))
    throw new BlanketError("FIELD_INVALID", `each must be ${eachForms}.`);
  const items = readInlineItems(table, note);
  inlineItems(items);
  return items;
}

function checkSource(source: StepItems<string>, note: Note): StepItems<string> {
  if (source.kind === "variable") checkOwnName("each.variable", source.name, note);
  if (source.kind === "variable" || source.kind === "follow") return source;
  const globKey = source.kind === "data" ? "each.data" : "each.files";
  const [key, path] = "file" in source ? ["each.file", source.file] : [globKey, source.files];
  // The name of an upload may come from a variable.
  const fixed = "step" in source ? path : path.replaceAll(/\{\{[^{}]*\}\}/g, "x");
  const isGlob = "file" in source && /[*?[\]{}]|\/$|^\.$/.test(fixed);
  const problem = isGlob ? "is not one file; name one, or use files" : outputPatternProblem(fixed);
  if (problem !== undefined) note(key, `${key} ${quoted(path)} ${problem}.`);
  return source;
}

/** Checks the name of a variable that is not one of Blanket's. */
function checkOwnName(key: string, name: string, note: Note): string {
  if (!isVariableName(name)) {
    note(key, `${quoted(name)} is not a valid variable name: ${nameAdvice}.`);
  } else if (name.startsWith("BLANKET_")) {
    note(key, `${key} starts with BLANKET_, which is reserved: rename it.`);
  }
  return name;
}

function readInlineItems({ each, matrix, array = "" }: StepTable, note: Note): InlineItems {
  if (Array.isArray(each)) return { kind: "list", items: readValues("each", each, note) };
  if (matrix === undefined) return { kind: "range", ranges: parseRanges(array) };
  const axes = Object.entries(matrix).map(([name, values]) => readAxis(name, values, note));
  if (axes.length === 0) note("matrix", "matrix is empty: add a variable, such as SIZE = [1, 2].");
  return { kind: "matrix", axes };
}

function readAxis(name: string, values: unknown, note: Note): Axis {
  const key = `matrix.${name.slice(0, limits.valueCharactersMax)}`;
  checkOwnName(key, name, note);
  if (Array.isArray(values) && values.length > 0) {
    return { name, values: readValues(key, values, note) };
  }
  note(key, `${key} must be an array with at least one value, such as [320, 640].`);
  return { name, values: [] };
}

export function readValues(key: string, values: readonly unknown[], note: Note): readonly string[] {
  return values.map((value, index) => {
    const at = `${key}[${index}]`;
    const reading = scalarText(value);
    if (reading.kind === "refused") {
      note(at, `${at} ${reading.why}.`);
      return "";
    }
    if (new TextEncoder().encode(reading.text).length > limits.itemBytesMax) {
      note(at, `${at} is longer than ${limits.itemBytesMax} bytes: put the data in a file.`);
    }
    return reading.text;
  });
}
