import { describeClash } from "../core/task-type/type-entry.ts";
import type { TaskTypeView } from "../core/task-type/type-view.ts";

type Copies = Partial<Pick<TaskTypeView, "nodes">>;

/** The nodes whose file is not the most common version. Nodes without the type do not count. */
export function differingNodes({ nodes = {} }: Copies): readonly string[] {
  const names = Object.keys(nodes).toSorted();
  const versions = [...Map.groupBy(names, (name) => nodes[name]).values()];
  const [common = []] = versions.toSorted((a, b) => b.length - a.length);
  return names.filter((name) => !common.includes(name));
}

/** For example "differs on otter (from badger, rabbit)". Undefined if all copies are equal. */
export function typeDifference(type: Copies): string | undefined {
  const differing = differingNodes(type);
  if (differing.length === 0) return undefined;
  const common = Object.keys(type.nodes ?? {}).filter((name) => !differing.includes(name));
  return `differs on ${differing.join(", ")} (from ${common.toSorted().join(", ")})`;
}

/** A sentence for each node that takes no task of a cluster type because of its own file. */
export function clashTexts({ name, clashes = {} }: TaskTypeView): readonly string[] {
  return Object.entries(clashes).map(
    ([node, path]) => `${node} takes no task of ${name}, because it ${describeClash(name, path)}`,
  );
}
