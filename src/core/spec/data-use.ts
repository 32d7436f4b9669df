// A task's use of a data set, which users write as `NAME[@VERSION][:PATH]`.

import { BlanketError } from "../errors.ts";
import { limits } from "../limits.ts";

/**
 * The files of a version on any node's disk: `FOLDER/DIGEST`. The folder belongs to one data set,
 * and the digest is the SHA-256 of the manifest's text. Versions with equal content share a tree.
 */
export type DataTree = `${string}/${string}`;

export const dataTreePattern = String.raw`^[A-Za-z0-9][^/\x00]*/[0-9a-f]{64}$`;
const treePattern = new RegExp(dataTreePattern);

export function isDataTree(text: string): text is DataTree {
  return treePattern.test(text);
}

/** Without `version`, the newest is meant. */
export type DataReference = { readonly name: string; readonly version?: number };

/** A submission sets `version` and `tree` in the task's spec. */
export type DataUse = DataReference & {
  /** Of the link in the task's directory. It also names the variable. */
  readonly path: string;
  readonly tree?: DataTree;
  /** Set if it was named without a version, or if a retry has replaced what a step names. */
  readonly chosenBy?: "newest" | "retry";
};

/** Stands for an empty text in a list, which drops the uses that the list would be merged with. */
const noOthers: DataUse = { name: "", path: "" };

const namePattern = /^[A-Za-z0-9][\w.-]*$/;
const pathPattern = /^\w[\w.-]*(?:\/\w[\w.-]*)*$/;
const pathCharsMax = 128;

/** Parses `NAME[@VERSION]`. @throws FIELD_INVALID */
export function parseDataReference(text: string): DataReference {
  const [name = "", number, ...rest] = text.split("@");
  if (!namePattern.test(name) || name.length > limits.dataNameCharsMax) {
    const rule = `up to ${limits.dataNameCharsMax} letters, digits, dots, dashes and underscores, and starts with a letter or a digit`;
    const upload = /^[.~]|\//.test(name)
      ? " To use a directory, run `blanket data put NAME DIR` first."
      : "";
    throw invalid(`${quoted(name)} is not the name of a data set; a name has ${rule}.${upload}`);
  }
  if (number === undefined) return { name };
  if (rest.length === 0 && /^[1-9]\d{0,8}$/.test(number)) return { name, version: Number(number) };
  throw invalid(
    `${quoted(text)} has no valid version; write a number, as in ${name}@3, or only ${name} for the newest.`,
  );
}

/** Parses `NAME[@VERSION][:PATH]`. @throws FIELD_INVALID */
export function parseDataUse(text: string): DataUse {
  const [first = ""] = text.split(":");
  const reference = parseDataReference(first);
  const path = dataPathIn(text);
  if (text === `${first}:${path}` && isMisleading({ ...reference, path })) {
    const meant = path === "latest" ? first : `${first}@${path.replace("v", "")}`;
    throw invalid(
      `${quoted(text)} names a path, and not a version; write ${meant}, or ${first}:./${path} for that path.`,
    );
  }
  if (pathPattern.test(path) && path.length <= pathCharsMax) return { ...reference, path };
  throw invalid(
    `${quoted(text)} has no valid path; write one inside the task's directory, with letters, digits, dots, dashes and underscores, as in ${first}:data.`,
  );
}

/** Docker and W&B write a version as `NAME:3`, `NAME:v3` or `NAME:latest`. */
function isMisleading({ version, path }: DataUse): boolean {
  return version === undefined && /^(?:v?\d+|latest)$/.test(path);
}

/** The path in `NAME[@VERSION][:PATH]`. The text need not be valid. */
export function dataPathIn(text: string): string {
  const colon = text.indexOf(":");
  if (colon === -1) return text.replace(/@.*/, "");
  return text.slice(colon + 1).replace(/^\.\/|\/$/g, "");
}

/** Parses the value of the option. @throws FIELD_INVALID */
export function parseDataUses(texts: readonly string[]): readonly DataUse[] {
  const uses = [...new Set(texts)].map((text) => (text === "" ? noOthers : parseDataUse(text)));
  const named = uses.filter(namesData);
  assertUsesApart(named);
  return named.length === 0 ? [] : uses;
}

export function namesData({ name }: DataUse): boolean {
  return name !== noOthers.name;
}

/** Whether the list is empty or has an empty text. */
export function replacesAll(uses: readonly DataUse[]): boolean {
  return uses.length === 0 || !uses.every(namesData);
}

/** Whether a submission resolves `named` to `use`, now or at an earlier time. */
export function isUseOf(use: DataUse, named: DataUse): boolean {
  if (use.name !== named.name || use.path !== named.path) return false;
  return named.version === undefined ? use.chosenBy === "newest" : use.version === named.version;
}

/**
 * All that a command can notice of its data. Versions with equal files do not differ in it. If the
 * files of one are `listed` as items, only its others count, because a retry compares each item.
 */
export function dataContents(
  uses: readonly DataUse[] | undefined,
  listed?: { readonly path: string; readonly others: string },
): readonly string[] | undefined {
  return uses
    ?.map(({ path, tree }) => `${path}:${path === listed?.path ? listed.others : tree}`)
    .toSorted();
}

export function referenceText({ name, version }: DataReference): string {
  return version === undefined ? name : `${name}@${version}`;
}

export function dataUseText(use: DataUse): string {
  return use.path === use.name
    ? referenceText(use)
    : `${referenceText(use)}:${isMisleading(use) ? "./" : ""}${use.path}`;
}

/** The variable that has the real path of the files. */
export function dataVariable({ path }: Pick<DataUse, "path">): string {
  return `BLANKET_DATA_${path.toUpperCase().replaceAll(/[^A-Z0-9]/g, "_")}`;
}

/** The uses of `base`, with those of `own` in place of any that has the same path. */
export function mergeData(
  base: readonly DataUse[] | undefined,
  own: readonly DataUse[] | undefined,
): { readonly data?: readonly DataUse[] } {
  if (own === undefined) return base ? { data: base } : {};
  if (base === undefined || replacesAll(own)) return { data: own };
  const others = base.length === 0 ? [noOthers] : base;
  return { data: [...others.filter(({ path }) => own.every((use) => use.path !== path)), ...own] };
}

/** Each use needs its own variable, and no link can be inside another. @throws FIELD_INVALID */
export function assertUsesApart(uses: readonly DataUse[]): void {
  if (uses.length > limits.dataUsesMax)
    throw invalid(`a task can use at most ${limits.dataUsesMax} data sets; remove some.`);
  for (const [index, use] of uses.entries()) {
    const other = uses.slice(0, index).find((earlier) => collide(earlier, use));
    if (other === undefined) continue;
    throw invalid(
      `the data sets ${dataUseText(other)} and ${dataUseText(use)} need separate paths and variables; give one of them another, as in ${referenceText(use)}:other.`,
    );
  }
}

function collide(a: DataUse, b: DataUse): boolean {
  const isNested = a.path.startsWith(`${b.path}/`) || b.path.startsWith(`${a.path}/`);
  return isNested || dataVariable(a) === dataVariable(b);
}

function quoted(text: string): string {
  return JSON.stringify(text.slice(0, 80));
}

function invalid(message: string): BlanketError {
  return new BlanketError("FIELD_INVALID", message, { field: "data" });
}
