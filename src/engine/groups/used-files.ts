// Gives the members of a step with `uses` their files.

import type { Items } from "../../core/group/items.ts";
import { type Place, placeIn, stepVariables } from "../../core/group/member-records.ts";
import { isRunFile, type PlanStep } from "../../core/group/plan.ts";
import { filledWhole } from "../../core/group/step-controls.ts";
import { requireFiles, usedPaths } from "../../core/group/uses.ts";
import type { FileReference } from "../../core/task/file-reference.ts";
import { votersOf } from "../../core/task/record.ts";
import type { TaskSpec } from "../../core/task/spec.ts";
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
  const { shared, perMember } = usedPaths(step);
  const variables = stepVariables(spec, step, {}, place);
  return (place ? perMember : shared)
    .map((path) => filledWhole("uses", path, variables))
    .filter((path) => path !== "" && !(place?.item.file && path === place.item.text));
}

/** @throws FILE_UNKNOWN, VARIABLE_MISSING, NODE_AWAY, FILES_GONE */
export async function usedFiles(
  deps: InputsDeps,
  { group, step }: StepOf,
  items: Items | undefined,
): Promise<UsedFiles> {
  if (step.uses === undefined) return { shared: [] };
  const { spec } = group.decided;
  const index = await readIndex(deps, filesOfRun(spec, step), step.uses.files);
  const filesFor = (place?: Place) =>
    pathsFor(spec, step, place).flatMap((path) => requireFiles(index, path));
  const placed = (place?: Place) =>
    listedIfMany(deps, referencesTo(index, filesFor(place)), votersOf(group));
  const shared = [...step.spec.files, ...(await placed())];
  if (items === undefined || usedPaths(step).perMember.length === 0) return { shared };
  // A mistake in the last row fails the step before any member starts.
  for (let position = 0; position < items.count; position += 1) filesFor(placeIn(items, position));
  return { shared, at: (position) => placed(placeIn(items, position)) };
}
