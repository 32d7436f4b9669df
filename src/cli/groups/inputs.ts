import { existsSync, lstatSync, readdirSync, readFileSync, realpathSync, statSync } from "node:fs";
import { join, resolve } from "node:path";

import { bytesOf, nameOf } from "../../archive/name-bytes.ts";
import { BlanketError } from "../../core/errors.ts";
import { selectOutputs } from "../../core/output/select.ts";

export interface WantedInputs {
  readonly step: string;
  readonly pattern?: string | undefined;
  /** End each path with NUL instead of a newline. */
  readonly null?: boolean | undefined;
  readonly "allow-missing"?: boolean | undefined;
}

interface Member {
  /** Its folder. Empty for a step that is no array. */
  readonly index: string;
  readonly isSuccess: boolean;
}

const tables = "blanket.inputs";
const namedMax = 5;

/**
 * The paths of the files that a task got from `step`, in item order.
 * @throws FILE_UNKNOWN, COMMAND_INVALID
 */
export async function listInputs(
  wanted: WantedInputs,
  environment: Readonly<Record<string, string | undefined>>,
  cwd: string,
): Promise<{ readonly paths: Buffer; readonly warnings: readonly string[] }> {
  const { pattern } = wanted;
  const step = wanted.step.replace(/\/$/, "");
  const root = taskDirectory(environment, cwd);
  const all = membersOf(root, step, pattern);
  const members = all.filter(({ isSuccess }) => isSuccess);
  const paths: string[] = [];
  const lacking: string[] = [];
  for (const { index } of members) {
    const folder = join("inputs", step, index);
    const files = await filesIn(join(root, folder), pattern);
    if (files.length === 0) lacking.push(folder);
    for (const file of files) paths.push(join(root === cwd ? "" : root, folder, file));
  }
  if (pattern !== undefined && lacking.length > 0 && wanted["allow-missing"] !== true) {
    const more = lacking.length > namedMax ? ` and ${lacking.length - namedMax} more` : "";
    const message = `no file matches ${pattern} in ${lacking.slice(0, namedMax).join(", ")}${more}; check the pattern and the outputs of ${step}, or pass --allow-missing.`;
    throw new BlanketError("FILE_UNKNOWN", message, { step, pattern });
  }
  const warnings: string[] = [];
  if (members.length < all.length) {
    const share = `${all.length - members.length} of ${all.length}`;
    warnings.push(`${share} members of ${step} did not succeed; see ${tables}/${step}.tsv`);
  }
  if (paths.length === 0) warnings.push(`${step} passed on no ${pattern ?? "files"}`);
  return { paths: joined(paths, wanted.null === true), warnings };
}

function joined(paths: readonly string[], isNull: boolean): Buffer {
  const broken = isNull ? undefined : paths.find((path) => path.includes("\n"));
  if (broken !== undefined) {
    const message = `${JSON.stringify(broken)} contains a newline; pass -0, and read the paths with xargs -0.`;
    throw new BlanketError("COMMAND_INVALID", message);
  }
  const end = Buffer.from(isNull ? "\0" : "\n");
  return Buffer.concat(paths.flatMap((path) => [bytesOf(path), end]));
}

function taskDirectory(environment: Readonly<Record<string, string | undefined>>, cwd: string) {
  const own = resolve(cwd, environment["BLANKET_APP_TASK_RESULTS_DIRECTORY"] ?? "");
  const hasInputs = ["inputs", tables].some((name) => isDirectory(join(own, name)));
  return hasInputs && realpathSync(own) !== realpathSync(cwd) ? own : cwd;
}

function membersOf(root: string, step: string, pattern = ""): readonly Member[] {
  if (step.split("/").some((name) => /^\.{0,2}$/.test(name))) throw unknownStep(root, step);
  const table = join(root, tables, `${step}.tsv`);
  if (existsSync(table)) {
    // Tabs and newlines in a cell are escaped.
    const rows = readFileSync(table, "utf8").split("\n").slice(1).filter(Boolean);
    return rows.map((row) => {
      const [index = "", state] = row.split("\t", 2);
      return { index, isSuccess: state === "SUCCESS" };
    });
  }
  // In a directory without tables, numbered folders are members, unless the pattern names one.
  const directory = join(root, "inputs", step);
  if (!isDirectory(directory)) throw unknownStep(root, step);
  const names = namesIn(directory);
  const isArray =
    names.every((name) => isNumber(name) && isDirectory(join(directory, name))) &&
    !names.some((name) => pattern.startsWith(`${name}/`));
  return (isArray ? names : [""]).map((index) => ({ index, isSuccess: true }));
}

async function filesIn(directory: string, pattern?: string): Promise<readonly string[]> {
  if (!isDirectory(directory)) return [];
  // A wildcard leaves out a directory named inputs.
  const { entries } = await selectOutputs(pattern === undefined ? ["**", "inputs"] : [pattern], {
    names: async (path) => namesIn(join(directory, path)),
    isDirectory: async (path) => lstatSync(bytesOf(join(directory, path))).isDirectory(),
  });
  return entries.filter((entry) => !entry.isDirectory).map(({ path }) => path);
}

/** Numbers come first and in numeric order, because they may be the members of a nested array. */
function namesIn(directory: string): readonly string[] {
  const names = readdirSync(bytesOf(directory), "buffer").map(nameOf).toSorted();
  const numbers = names.filter(isNumber).toSorted((a, b) => Number(a) - Number(b));
  return [...numbers, ...names.filter((name) => !isNumber(name))];
}

function isNumber(name: string): boolean {
  return /^\d+$/.test(name);
}

function isDirectory(path: string): boolean {
  const place = bytesOf(path);
  return existsSync(place) && statSync(place).isDirectory();
}

function unknownStep(root: string, step: string): BlanketError {
  const list = (name: string, recursive: boolean) =>
    isDirectory(join(root, name))
      ? readdirSync(join(root, name), { recursive, encoding: "utf8" })
      : [];
  const arrays = list(tables, true).flatMap((name) => /^(.+)\.tsv$/.exec(name)?.[1] ?? []);
  const steps = [...new Set([...list("inputs", false), ...arrays])].toSorted();
  const advice =
    steps.length === 0
      ? `${root} has no inputs at all, so run this in a task that needs a step with outputs`
      : `use one of ${steps.join(", ")}, or check that the task needs ${step} and that it declares outputs`;
  return new BlanketError("FILE_UNKNOWN", `there are no inputs from ${step}; ${advice}.`, { step });
}
