import { isTable } from "../input/is-table.ts";
import { limits } from "../limits.ts";

/** A task type, with the `steps` table of its file. */
export interface WrittenType {
  readonly name: string;
  readonly steps?: unknown;
}

const advice = "; change one of the steps";

/** Why these workflows cannot each run the next one; undefined if they can. */
export function nestingProblem(path: readonly string[]): string | undefined {
  if (!hasCycle(path) && path.length <= limits.workflowDepthMax) return undefined;
  const problem = hasCycle(path)
    ? "workflows contain each other"
    : `workflows are nested more than ${limits.workflowDepthMax} deep`;
  return `${problem} (${path.join(" → ")})${advice}`;
}

export function isNestingProblem(text: string): boolean {
  return text.endsWith(advice);
}

/**
 * Returns a check of the workflows below and above a type, because the last file to arrive can be
 * anywhere in a chain. An unknown type counts as a command. The first type of each name applies.
 */
export function createNestingCheck(
  types: readonly WrittenType[],
): (name: string) => string | undefined {
  const stepsOf = new Map(types.toReversed().map(({ name, steps }) => [name, steps]));
  const links = [...stepsOf].flatMap(([outer, steps]) =>
    Object.values(isTable(steps) ? steps : {}).flatMap((step) => {
      const inner = isTable(step) ? step["type"] : undefined;
      return typeof inner === "string" && isTable(stepsOf.get(inner)) ? [{ outer, inner }] : [];
    }),
  );
  const byOuter = Map.groupBy(links, ({ outer }) => outer);
  const byInner = Map.groupBy(links, ({ inner }) => inner);
  return (name) => {
    const below = longestPath(name, (each) => byOuter.get(each)?.map(({ inner }) => inner));
    const above = longestPath(name, (each) => byInner.get(each)?.map(({ outer }) => outer));
    // A cycle further up is not this type's fault.
    if (hasCycle(below) || hasCycle(above)) return nestingProblem(below);
    return nestingProblem([...above.toReversed(), ...below.slice(1)]);
  };
}

function hasCycle(path: readonly string[]): boolean {
  return new Set(path).size < path.length;
}

/** Stops at the first path that has a problem. Keeps only one path of each length to each type. */
function longestPath(
  start: string,
  next: (name: string) => readonly string[] | undefined,
): readonly string[] {
  let longest: readonly string[] = [start];
  let paths = new Map([[start, longest]]);
  while (paths.size > 0 && nestingProblem(longest) === undefined) {
    paths = new Map(
      [...paths].flatMap(([last, path]) =>
        (next(last) ?? []).map((name) => [name, [...path, name]] as const),
      ),
    );
    const found = [...paths.values()];
    longest = found.find(hasCycle) ?? found[0] ?? longest;
  }
  return longest;
}
