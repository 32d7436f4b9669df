// Gives the members of a step with `uses` their files.

import type { Items } from "../../core/group/items.ts";
import { type Place, placeIn, stepVariables } from "../../core/group/member-records.ts";
import type { PlanStep } from "../../core/group/plan.ts";
import { filesAt, requireFiles, usedPaths } from "../../core/group/uses.ts";
import { votersOf } from "../../core/record/record.ts";
import type { FileReference } from "../../core/spec/file-reference.ts";
import { isRunFile } from "../../core/spec/group-files.ts";
import type { TaskSpec } from "../../core/spec/spec.ts";
import { filledWhole } from "../../core/task-type/step-controls.ts";
import { readIndex, referencesTo } from "../files/run-files.ts";
import { type InputsDeps, listedIfMany } from "./inputs.ts";
import type { StepOf } from "./member-rows.ts";

type Files = readonly FileReference[];

export interface UsedFiles {
  readonly shared: Files;
  /** Set if each member names files of its own. */
  readonly at?: (position: number) => Promise<Files>;
}

/** The included files and uploads among which the step's `uses` chooses. */
export function filesOfRun(spec: TaskSpec, { includes = [] }: Pick<PlanStep, "includes">): Files {
  return [...includes, ...spec.files.filter((file) => isRunFile(spec, file))];
}

/**
 * Fills in the placeholders. An empty cell names no file, and an item that is a part of another
 * step's outputs brings its own. @throws VARIABLE_MISSING
 */
export function pathsFor(spec: TaskSpec, step: PlanStep, place?: Place): readonly string[] {
  if (place?.item.batch)
    return place.item.batch.flatMap((item) => pathsFor(spec, step, { ...place, item }));
  const { shared, perMember } = usedPaths(step);
  const variables = stepVariables(spec, step, {}, place);
  return (place ? perMember : shared)
    .map((path) => filledWhole("a path of the step", path, variables))
    .filter((path) => path !== "" && !(place?.item.file && path === place.item.text));
}

/**
 * Finds the files of the step and of each member, so that a mistake in the last row shows before
 * any member starts. @throws FILE_UNKNOWN, VARIABLE_MISSING, NODE_AWAY, FILES_GONE
 */
export async function findUsedFiles(
  deps: InputsDeps,
  { group, step }: StepOf,
  items: Items | undefined,
) {
  if (step.uses === undefined) return undefined;
  const { spec } = group.decided;
  const index = await readIndex(deps, filesOfRun(spec, step), step.uses.files);
  const filesFor = (place?: Place) =>
    pathsFor(spec, step, place).flatMap((path) =>
      // The member's node looks for the others in its directory.
      step.spec.cwd === undefined
        ? requireFiles(index, path, {
            item: place?.item.batch ? path : place?.item.text,
            variables: spec.environment,
          })
        : filesAt(index, path),
    );
  const count = usedPaths(step).perMember.length > 0 ? (items?.count ?? 0) : 0;
  filesFor();
  for (let position = 0; position < count; position += 1) filesFor(placeIn(items, position));
  return { index, filesFor, hasOwn: count > 0 };
}

/** @throws the errors of `findUsedFiles` */
export async function usedFiles(
  deps: InputsDeps,
  of: StepOf,
  items: Items | undefined,
): Promise<UsedFiles> {
  const found = await findUsedFiles(deps, of, items);
  if (found === undefined) return { shared: [] };
  const placed = (place?: Place) =>
    listedIfMany(deps, referencesTo(found.index, found.filesFor(place)), votersOf(of.group));
  const shared = [...of.step.spec.files, ...(await placed())];
  return found.hasOwn ? { shared, at: (position) => placed(placeIn(items, position)) } : { shared };
}
