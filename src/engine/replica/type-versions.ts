import type { Hash } from "../../core/ids.ts";
import type { StoredType } from "../../core/named/values.ts";
import { pathBelow } from "../../core/spec/spec.ts";
import { isSubmittedType } from "../../core/spec/submitted-file.ts";
import type { TypeEntry } from "../../core/task-type/type-entry.ts";
import type { Types } from "../../ports/types.ts";
import { clusterEntry } from "./cluster-types.ts";
import type { NamedIndex } from "./named-index.ts";

/** The current version of a type. */
export interface Pin {
  readonly entry: TypeEntry;
  /** `cluster:` and the hash of `definition`, or `file:` and the digest of a node's own file. */
  readonly version: string;
  /** A cluster type's text and included files, as JSON. A run keeps it among its files. */
  readonly definition?: string;
}

/** Lets the steps of a run use the version of their type from which the run was planned. */
export interface TypeVersions {
  readonly types: Types;
  /** Makes a submitted file available under its `fileKey`. */
  addFile(key: string, entry: TypeEntry): void;
  /** Sets the source of the keys that are never evicted. */
  keepFilesOf(inUse: () => readonly string[]): void;
  pinOf(name: string): Pin | undefined;
  /** The versions that this node has seen since it started, newest first. */
  versionsOf(name: string): readonly string[];
  /** Makes a version of a cluster type available. Without its definition, its tasks fail. */
  add(name: string, version: string, definition: string | undefined): void;
}

const versionsMax = 256;

export function fileKey(name: string, version = ""): string {
  return `${name}/${version}`;
}

export function createTypeVersions(hash: Hash, current: Types, named: NamedIndex): TypeVersions {
  /** By name and version, oldest first. An own file is here only if this node has had it. */
  const known = new Map<string, TypeEntry>();
  const { files, ...fileCache } = createFileCache();
  const pins = new WeakMap<TypeEntry, Pin>();

  function remember(version: string, entry: TypeEntry): void {
    known.delete(`${entry.name}/${version}`);
    known.set(`${entry.name}/${version}`, entry);
    const [oldest] = known.size > versionsMax ? known.keys() : [];
    if (oldest !== undefined) known.delete(oldest);
  }

  function pinFor(entry: TypeEntry): Pin {
    const cached = pins.get(entry);
    if (cached !== undefined) return cached;
    const stored = entry.source === "cluster" ? named.get("type", entry.name) : undefined;
    const definition = stored && JSON.stringify({ toml: stored.toml, includes: stored.includes });
    const pin = definition
      ? { entry, version: `cluster:${hash(definition)}`, definition }
      : { entry, version: `file:${entry.digest}` };
    pins.set(entry, pin);
    remember(pin.version, entry);
    return pin;
  }

  function pinOf(name: string): Pin | undefined {
    const entry = current.lookup(name);
    return entry && pinFor(entry);
  }

  function lookup(name: string, wanted?: string): TypeEntry | undefined {
    if (isSubmittedType(name)) return files.get(fileKey(name, wanted));
    const { entry, version } = pinOf(name) ?? {};
    if (entry === undefined || wanted === undefined || wanted === version) return entry;
    const isCluster = entry.source === "cluster";
    // A node may refuse cluster types, and never runs another's own file.
    if (wanted.startsWith("cluster:") !== isCluster) return entry;
    return known.get(`${name}/${wanted}`) ?? (isCluster ? undefined : entry);
  }

  return {
    types: { ...current, lookup, all: () => current.all().map((entry) => pinFor(entry).entry) },
    pinOf,
    versionsOf: (name) =>
      [...known.keys()].flatMap((key) => pathBelow(name, key) ?? []).toReversed(),
    ...fileCache,
    add(name, version, definition) {
      const entry = current.lookup(name);
      if (definition !== undefined) {
        const stored = { ...(JSON.parse(definition) as StoredType), updatedAt: 0 };
        remember(version, clusterEntry(current, name, stored));
      } else if (entry?.type) remember(version, { ...entry, type: { ...entry.type, steps: [] } });
    },
  };
}

function createFileCache() {
  const files = new Map<string, TypeEntry>();
  let keysInUse: (() => readonly string[]) | undefined;
  let sweepAt = 2 * versionsMax;
  return {
    files,
    keepFilesOf: (inUse: () => readonly string[]) => void (keysInUse = inUse),
    addFile(key: string, entry: TypeEntry): void {
      files.set(key, entry);
      if (files.size < sweepAt) return;
      const used = new Set(keysInUse?.());
      for (const old of [...files.keys()].slice(0, -versionsMax))
        if (!used.has(old)) files.delete(old);
      sweepAt = files.size + versionsMax;
    },
  };
}
