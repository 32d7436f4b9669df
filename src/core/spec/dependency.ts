import { BlanketError } from "../errors.ts";
import { type NodeId, shortIdDigits, type TaskId } from "../ids.ts";

/**
 * When a task or step runs, once all that it waits for has ended: if all of it succeeded, if some
 * of it failed, or in any case.
 */
export type Condition = "success" | "failure" | "always";

/** With `no_failure`, a step also runs after steps that were skipped although nothing failed. */
export type StepCondition = Condition | "no_failure";

export const stepConditions = ["success", "no_failure", "failure", "always"] as const;

export function mayRunAfterFailure(condition: StepCondition): boolean {
  return condition === "failure" || condition === "always";
}

/** A dependency as a user submits it. `task` is an id, a unique prefix, a name or a key. */
export type DependencyRequest = { readonly task: string; readonly on: Condition };

export type Dependency = {
  readonly id: TaskId;
  /** The task's number. It finds the tombstone, and tells the task from its key's next one. */
  readonly origin: NodeId;
  readonly boot: number;
  readonly seq: number;
  readonly on: Condition;
  /** Its outputs go to `inputs/NAME/`, and its results become the variables `NAME_…`. */
  readonly name: string;
  /** Set if it is a group that had been retried. The end of an earlier round does not count. */
  readonly round?: number;
  /** How it ended, as decided in the dependent's register. Absent until then. */
  readonly ended?: "success" | "failure" | "other";
};

const slurmPrefixes: Readonly<Record<string, string>> = {
  "afterok:": "--after",
  "afterany:": "--after-any",
  "afternotok:": "--after-failure",
};

/** Looks up a dependency with `find`. A name that several tasks have means the newest of them. */
export async function findDependency<T>(
  reference: string,
  find: (reference: string) => Promise<T>,
): Promise<T> {
  try {
    return await find(reference);
  } catch (error) {
    if (!(error instanceof BlanketError)) throw error;
    const { newest } = error.details;
    if (error.code === "ID_AMBIGUOUS" && typeof newest === "string") return find(newest);
    const prefix = reference.slice(0, reference.indexOf(":") + 1);
    const flag = slurmPrefixes[prefix];
    if (error.code !== "TASK_UNKNOWN" || flag === undefined) throw error;
    const message = `that is the syntax of Slurm; leave out ${prefix} and pass the tasks to ${flag}, separated by commas.`;
    throw new BlanketError(error.code, message, error.details, error);
  }
}

/** The dependencies that a task still waits for. */
export function unended({ after = [] }: { readonly after?: readonly Dependency[] }): Dependency[] {
  return after.filter(({ ended }) => ended === undefined);
}

/** Such as "build (0e4f61d2)". */
export function describeDependency({ name, id }: Dependency): string {
  return `${name} (${id.slice(0, shortIdDigits)})`;
}

const namedMax = 5;

export function describeDependencies(dependencies: readonly Dependency[]): string {
  const more = dependencies.length - namedMax;
  const named = dependencies.slice(0, namedMax).map(describeDependency).join(", ");
  return more > 0 ? `${named} and ${more} more` : named;
}

/** Why the task can never run, if that is so. `endOf` says how a dependency ended, as a phrase. */
export function whyUnmet(
  after: readonly Dependency[],
  endOf: (dependency: Dependency) => string,
): string | undefined {
  const broken = after.find(({ on, ended }) => on === "success" && (ended ?? on) !== "success");
  if (broken !== undefined) return `its dependency ${describeDependency(broken)} ${endOf(broken)}`;
  const watched = after.filter(({ on }) => on === "failure");
  if (watched.length === 0 || watched.some(({ ended = "failure" }) => ended === "failure")) {
    return undefined;
  }
  return `it runs only after a failure, and ${describeDependencies(watched)} did not fail`;
}

/** Distinct directory names for tasks with these names, in order. */
export function inputNames(names: readonly string[]): readonly string[] {
  const taken = new Set<string>();
  return names.map((name) => {
    const base = name.replaceAll(/[^\p{L}\p{N}_.-]+/gu, "_").replace(/^\./, "_");
    let unique = base;
    for (let number = 2; taken.has(unique.toLowerCase()); number += 1) unique = `${base}-${number}`;
    taken.add(unique.toLowerCase());
    return unique;
  });
}
