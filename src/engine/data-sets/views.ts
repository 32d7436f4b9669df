import type { Actor } from "../../core/access/owner.ts";
import { type DataVersion, digestOf, isShared, mayRead } from "../../core/data/data-set.ts";
import { keepersWanted } from "../../core/data/keepers.ts";
import type { DataProblem, DataSetView, DataVersionView } from "../../core/data/view.ts";
import type { NodeId } from "../../core/ids.ts";
import { rfc3339 } from "../../core/rfc3339.ts";
import type { NamedIndex } from "../replica/named-index.ts";
import { type CopiesDeps, holdersOf, keeperCandidates } from "./copies.ts";

export interface DataViewDeps extends CopiesDeps {
  readonly named: NamedIndex;
}

/** Undefined if the actor may read no version. `isListed` selects among them, newest first. */
export function dataSetView(
  deps: DataViewDeps,
  actor: Actor,
  name: string,
  isListed: (version: DataVersion, index: number) => boolean,
): DataSetView | undefined {
  const set = deps.named.get("data-set", name);
  const versions = deps.dataIndex.versionsOf(name).filter((each) => mayRead(actor, set, each));
  const [newest] = versions;
  if (newest === undefined) return undefined;
  return {
    name,
    owner: set?.owner ?? newest.createdBy,
    ...(newest.account !== undefined && { account: newest.account }),
    shared: isShared(set, newest),
    versionCount: versions.length,
    versions: versions.filter(isListed).map((each) => versionView(deps, each)),
    problems: versions.flatMap((each) => problemOf(deps, each) ?? []),
  };
}

export function versionView(deps: CopiesDeps, version: DataVersion): DataVersionView {
  const { name, tree, files, bytes, createdAt, createdBy, keepers } = version;
  const present = keepers.filter(
    (node) => deps.members.find(node) && !deps.members.isRetired(node),
  );
  return {
    name,
    version: version.version,
    digest: digestOf(tree),
    files,
    bytes,
    createdAt: rfc3339(createdAt),
    createdBy,
    keepers: namesOf(deps, present),
    nodes: namesOf(deps, holdersOf(deps, version)),
  };
}

function namesOf({ members }: CopiesDeps, nodes: readonly NodeId[]): readonly string[] {
  return nodes.map(members.nameOf).toSorted();
}

function problemOf(deps: CopiesDeps, found: DataVersion): DataProblem | undefined {
  const { version, name, keepers } = found;
  const holders = holdersOf(deps, found);
  const names = namesOf(deps, holders).join(" and ");
  if (holders.length === 0) {
    const text = `has no intact copy; repair it with \`blanket data put ${name}@${version} DIR\`, or remove it`;
    return { version, cause: "lost", text };
  }
  if (!holders.some(deps.members.isAlive))
    return { version, cause: "unreachable", text: `is only on ${names}, which cannot be reached` };
  const able = keeperCandidates(deps).filter(({ declines }) => !declines);
  const keeping = holders.filter((node) => keepers.includes(node));
  if (keeping.length >= Math.min(keepersWanted, able.length)) return undefined;
  const text = `is kept only by ${namesOf(deps, keeping)[0] ?? names}; another node takes a copy once it has room`;
  return { version, cause: "one-copy", text };
}
