import { realpathSync } from "node:fs";
import { dirname, relative } from "node:path";

import { bundleFiles, type BundlePart } from "../../archive/bundle.ts";
import { createIncludeFilter } from "../../archive/include-filter.ts";
import { timetable } from "../../calendar/calendar.ts";
import {
  assertShellCanRead,
  includedScripts,
  lineEndingsWarning,
} from "../../client/uploads/line-endings.ts";
import {
  includesOf,
  readTypeSource,
  typeFilesAt,
  type TypeSource,
} from "../../config/task-type/type-source.ts";
import { BlanketError, orUndefined } from "../../core/errors.ts";
import { createNestingCheck, type WrittenType } from "../../core/group/nesting.ts";
import { placedProblem } from "../../core/task-type/task-type.ts";
import { harmless } from "../../present/harmless.ts";
import { say } from "../terminal/terminal.ts";
import { validateSource } from "../validate/validate-files.ts";

export interface LocalType extends TypeSource {
  readonly parts: readonly BundlePart[];
}

/** Reads type files and their included files, and prints every problem. @throws TYPE_INVALID */
export async function readTypes(
  paths: readonly string[],
  below: readonly string[] = [],
): Promise<readonly LocalType[]> {
  const sources = withoutRepeats(
    [...paths.flatMap((path) => filesAt(path, below)), ...below].map((path) =>
      readTypeSource(path, timetable),
    ),
  );
  const problems = [
    ...sources.flatMap((source) =>
      validateSource(source).problems.map((each) => placedProblem(source.path, each)),
    ),
    ...duplicates("task type", sources, ({ name }) => [name]),
    ...duplicates(
      "schedule",
      sources,
      ({ type }) => type?.schedules?.map(({ name }) => name) ?? [],
    ),
  ];
  const types: LocalType[] = [];
  for (const source of sources) {
    try {
      const filter = createIncludeFilter(dirname(source.path));
      const includes = await includesOf(source, filter);
      for (const notice of filter.notices(includes)) say(`blanket: ${harmless(notice)}`);
      const files = includedScripts(includes);
      assertShellCanRead(files, source.toml);
      types.push({ ...source, parts: await bundleFiles(includes) });
      const warning = lineEndingsWarning(files);
      if (warning !== undefined) say(`blanket: warning: ${harmless(warning)}`);
    } catch (error) {
      if (!(error instanceof BlanketError)) throw error;
      problems.push(`${source.path}: ${error.message}`);
    }
  }
  assertNone(problems);
  return types;
}

/** A directory may have all of its types in subdirectories. */
function filesAt(path: string, below: readonly string[]): readonly string[] {
  const read = () => typeFilesAt(path, (notice) => say(harmless(notice)));
  const hasMore = below.some((file) => !relative(path, file).startsWith(".."));
  return hasMore ? (orUndefined(read) ?? []) : read();
}

/** Says which types these files have that are not applied. Returns the names of all files. */
export function leaveOut(files: readonly string[]): readonly string[] {
  const sources = files.map((path) => readTypeSource(path, timetable));
  for (const { path, type } of sources) {
    if (type) say(harmless(`not applying ${path}, which is in a subdirectory; pass --recursive`));
  }
  return sources.map(({ name }) => name);
}

/** `known` are the types that will exist afterwards. @throws TYPE_INVALID */
export function assertNesting(types: readonly LocalType[], known: readonly WrittenType[]): void {
  const check = createNestingCheck(known);
  assertNone(
    types.flatMap(({ name, path }) => {
      const problem = check(name);
      return problem === undefined ? [] : `${path}: ${problem}.`;
    }),
  );
}

function assertNone(problems: readonly string[]): void {
  if (problems.length === 0) return;
  for (const problem of problems) say(harmless(problem));
  const message = "nothing was applied; fix the problems above and apply again.";
  throw new BlanketError("TYPE_INVALID", message, { problems });
}

/** A file may be named twice, for example alone and by its directory. */
function withoutRepeats(sources: readonly TypeSource[]): readonly TypeSource[] {
  return [...new Map(sources.map((source) => [keyOf(source), source])).values()];
}

function keyOf({ name, path, type }: TypeSource): string {
  return `${name}/${type === undefined ? path : realpathSync(path)}`;
}

function duplicates(
  kind: string,
  sources: readonly TypeSource[],
  namesOf: (source: TypeSource) => readonly string[],
): readonly string[] {
  const first = new Map<string, string>();
  return sources.flatMap((source) =>
    namesOf(source).flatMap((name) => {
      const other = first.get(name);
      if (other === undefined) first.set(name, source.path);
      return other === undefined
        ? []
        : [`${source.path}: the ${kind} ${name} is also in ${other}: rename one of them.`];
    }),
  );
}
