import type { DataVersion } from "../../core/data/data-set.ts";
import { allUsesOf } from "../../core/data/pins.ts";
import { didYouMean } from "../../core/did-you-mean.ts";
import { BlanketError } from "../../core/errors.ts";
import type { Hash, TaskId } from "../../core/ids.ts";
import { namedId, valueIn } from "../../core/named/named.ts";
import type { TaskRecord } from "../../core/record/record.ts";
import {
  type DataReference,
  type DataTree,
  type DataUse,
  referenceText,
} from "../../core/spec/data-use.ts";
import { gangOf } from "../../core/spec/kinds.ts";
import { needsKey, needsOf } from "../../core/spec/needs.ts";
import type { NamedIndex } from "./named-index.ts";
import type { Replica } from "./replica.ts";

interface DataIndexDeps {
  readonly hash: Hash;
  readonly replica: Replica;
  readonly named: NamedIndex;
}

/** An owner's unfinished tasks that need the same data and kind of node. Each gang is apart. */
export interface DataUsers {
  /** Those of a workflow run include its steps'. */
  readonly uses: readonly DataUse[];
  readonly ids: ReadonlySet<TaskId>;
}

/** The versions of data sets in this node's records, and the unfinished tasks that need them. */
export interface DataIndex {
  /** Newest first. */
  versionsOf(name: string): readonly DataVersion[];
  all(): readonly DataVersion[];
  withTree(tree: DataTree): readonly DataVersion[];
  find(reference: DataReference): DataVersion | undefined;
  /** The error mentions only visible data sets. @throws DATA_UNKNOWN */
  require(reference: DataReference, isVisible?: (version: DataVersion) => boolean): DataVersion;
  /** Whether the task can never get these files: the version was removed, or has other content. */
  isGone(use: DataUse): boolean;
  users(): Iterable<DataUsers>;
  /** For the records that are read from the store. It follows later changes by itself. */
  putTask(record: TaskRecord): void;
  /** `before` is undefined for a new version, and `after` for one that was removed. */
  onVersion(
    listener: (after: DataVersion | undefined, before: DataVersion | undefined) => void,
  ): void;
  /** Called when a task that needs data is new or has changed. */
  onUse(listener: () => void): void;
  reset(): void;
}

export function createDataIndex(deps: DataIndexDeps): DataIndex {
  const { hash, replica, named } = deps;
  /** By `NAME@VERSION`. */
  const versions = new Map<string, DataVersion>();
  let groups: Groups | undefined;
  const grouped = (): Groups => (groups ??= groupVersions([...versions.values()]));
  const versionsOf = (name: string) => grouped().byName.get(name) ?? [];
  const find = (reference: DataReference) =>
    reference.version === undefined
      ? versionsOf(reference.name)[0]
      : versions.get(referenceText(reference));
  const versionListeners: Parameters<DataIndex["onVersion"]>[0][] = [];
  const users = createUsers(replica);

  named.onChange("data-version", (key, record) => {
    const before = versions.get(key);
    const after = valueIn(record, "data-version");
    if (after === undefined) versions.delete(key);
    else versions.set(key, after);
    groups = undefined;
    for (const listener of versionListeners) listener(after, before);
  });

  return {
    ...users,
    versionsOf,
    all: () => [...versions.values()],
    withTree: (tree) => grouped().byTree.get(tree) ?? [],
    find,
    require(reference, isVisible = ({ name }) => name === reference.name) {
      const found = find(reference);
      if (found !== undefined) return found;
      const visible = [...versions.values()].filter(isVisible);
      throw unknownData(reference, new Set(visible.map(({ name }) => name)));
    },
    isGone(use) {
      const key = referenceText(use);
      if (versions.has(key)) return versions.get(key)?.tree !== use.tree;
      return replica.live(namedId(hash, "data-version", key))?.published !== undefined;
    },
    onVersion: (listener) => void versionListeners.push(listener),
    reset() {
      versions.clear();
      groups = undefined;
      users.reset();
    },
  };
}

type Groups = ReturnType<typeof groupVersions>;

function groupVersions(all: readonly DataVersion[]) {
  const sorted = all.toSorted((a, b) => b.version - a.version);
  return {
    byName: Map.groupBy(sorted, ({ name }) => name),
    byTree: Map.groupBy(sorted, ({ tree }) => tree),
  };
}

function unknownData({ name, version }: DataReference, names: ReadonlySet<string>): BlanketError {
  const meant = didYouMean(name, [...names]);
  const advice = meant
    ? `did you mean ${meant}?`
    : `create it with \`blanket data put ${name} DIR\`.`;
  const message = names.has(name)
    ? `the data set ${name} has no version ${version}; see \`blanket data ls ${name}\`, or take the newest with --data ${name}.`
    : `there is no data set ${name}; ${advice}`;
  return new BlanketError("DATA_UNKNOWN", message, { name, ...(version && { version }) });
}

function createUsers(replica: Replica): Pick<DataIndex, "users" | "putTask" | "onUse" | "reset"> {
  const groups = new Map<
    string,
    { readonly uses: readonly DataUse[]; readonly ids: Set<TaskId> }
  >();
  const keys = new Map<TaskId, string>();
  const listeners: (() => void)[] = [];

  function leave(id: TaskId): void {
    const key = keys.get(id);
    if (key === undefined) return;
    keys.delete(id);
    groups.get(key)?.ids.delete(id);
    if (groups.get(key)?.ids.size === 0) groups.delete(key);
  }

  function putTask(record: TaskRecord): void {
    const { id, decided } = record;
    const { spec } = decided;
    if ((spec.data ?? spec.workflow?.data) === undefined || !isUnfinished(record)) return leave(id);
    const uses = allUsesOf(spec);
    const kind = [needsKey(needsOf(spec)), spec.cwd, gangOf(spec), spec.timeoutMs];
    const key = JSON.stringify([uses, kind, replica.rows.ownerOf(record)]);
    if (keys.get(id) !== key) leave(id);
    keys.set(id, key);
    const group = groups.get(key) ?? { uses, ids: new Set() };
    groups.set(key, group);
    group.ids.add(id);
    for (const listener of listeners) listener();
  }

  replica.onReplaced(putTask);
  return {
    putTask,
    *users() {
      for (const group of groups.values()) {
        // A task that another node has deleted goes without a last change.
        for (const id of group.ids) {
          if (replica.rows.get(id) !== undefined) break;
          leave(id);
        }
        if (group.ids.size > 0) yield group;
      }
    },
    onUse: (listener) => void listeners.push(listener),
    reset() {
      groups.clear();
      keys.clear();
    },
  };
}

function isUnfinished({ decided, forced, removed }: TaskRecord): boolean {
  return decided.value.phase !== "CLOSED" && !forced && !removed;
}
