import { isTable } from "../input/is-table.ts";
import type { TypeProblem } from "./task-type.ts";

/** A task type as the REST API returns it: the file's metadata, next to its contents. */
export interface TaskTypeView {
  readonly name: string;
  /** Where the type is defined. */
  readonly source: "file" | "cluster" | "plugin";
  /** Whether the node runs this file instead of a cluster type, because it accepts none. */
  readonly overridesCluster?: boolean;
  /** Set if it comes with Blanket. */
  readonly shipped?: boolean;
  /** By node name: the path of an own file that differs from this cluster type. */
  readonly clashes?: Readonly<Record<string, string>>;
  /** Whether `blanket pause type` keeps its tasks from starting. */
  readonly paused: boolean;
  /** Absolute path on the responding node, `cluster:NAME` or `plugin:NAME`. */
  readonly configFile: string;
  /** SHA-256 of the file in hexadecimal. */
  readonly versionHash: string;
  /** Unix seconds. */
  readonly loadedTs: number;
  /** Whether tasks of this type can run. */
  readonly valid: boolean;
  readonly problems: readonly TypeProblem[];
  /** The hash of each node's copy, by node name. */
  readonly nodes: Readonly<Record<string, string>>;
  /** Copied from the file, so these can have any type if the file is invalid. */
  readonly description?: unknown;
  readonly tags?: unknown;
  readonly timeout?: unknown;
  readonly schedule?: unknown;
  readonly hook?: unknown;
  readonly steps?: unknown;
}

/** The names of a workflow's steps, in the order of its file. Empty for other types. */
export function stepNamesOf({ steps }: Pick<TaskTypeView, "steps">): readonly string[] {
  return typeof steps === "object" && steps !== null ? Object.keys(steps) : [];
}

/** The steps that a step's table names in `needs`, `each` and `same_node_as`. */
export function writtenNeeds(step: unknown): readonly string[] {
  const { needs, each, same_node_as: host } = isTable(step) ? step : {};
  const sources = isTable(each) ? [each["step"], each["follow"]] : [];
  return [...new Set([needs, sources, host].flat())].filter((name) => typeof name === "string");
}

/** What else a step's table waits for, such as `only if CHANGED=yes` and `needs approval`. */
export function writtenGates(step: unknown): readonly string[] {
  const { only_if: onlyIf, approve } = isTable(step) ? step : {};
  const conditions = Object.entries(isTable(onlyIf) ? onlyIf : {}).map(
    ([name, values]) => `only if ${name}=${[values].flat().join(" or ")}`,
  );
  return approve === undefined ? conditions : [...conditions, "needs approval"];
}
