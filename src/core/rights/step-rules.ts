// What a workflow's steps protect from a restricted token: the values that they pass to other
// types, and the files that those types include.

import { nameMatcher, splitInclude } from "../input/glob.ts";

/** The keys of a valid type file that say what its steps run, and what it includes. */
export interface StepKeys {
  readonly files_to_include?: readonly (readonly [glob: string, destination?: string])[];
  readonly steps?: Readonly<Record<string, WrittenStep>>;
}

interface WrittenStep {
  readonly type?: string;
  readonly files_to_include?: StepKeys["files_to_include"];
  readonly environment?: { readonly default?: readonly { readonly name: string }[] };
}

export interface StepRules {
  /** The types that the steps run. */
  readonly stepTypes: readonly string[];
  /** The variables that the steps pass to those types. */
  readonly passed: readonly string[];
  /** Where included files can land: each is the start of their paths, and may end in a glob. */
  readonly included: readonly (readonly string[])[];
}

export function stepRulesOf(document: StepKeys): StepRules {
  const steps = Object.values(document.steps ?? {});
  const typed = steps.filter(({ type }) => type !== undefined);
  return {
    stepTypes: typed.flatMap(({ type }) => type ?? []),
    passed: typed.flatMap(({ environment }) => environment?.default ?? []).map(({ name }) => name),
    included: [document, ...steps]
      .flatMap((table) => table.files_to_include ?? [])
      .map(([glob, destination = "."]) => [...partsOf(destination), firstCopiedPart(glob)]),
  };
}

/** Whether an upload, which may be a directory, could replace an included file. */
export function overlapsIncluded({ included }: StepRules, path: string): boolean {
  const parts = partsOf(path);
  return included.some((globs) =>
    parts.slice(0, globs.length).every((part, index) => mayMatch(globs[index] ?? "", part)),
  );
}

function partsOf(path: string): readonly string[] {
  return path.split("/").filter((part) => part !== "" && part !== ".");
}

/** A pattern such as `lib/` copies the directory's contents, which can have any name. */
function firstCopiedPart(glob: string): string {
  return partsOf(splitInclude(glob).copied.join("/"))[0] ?? "**";
}

/** `nameMatcher` knows no braces, groups or classes, so those count as matching any name. */
function mayMatch(glob: string, name: string): boolean {
  return /\*\*|[[{(\\]/.test(glob) || nameMatcher(glob)(name);
}
