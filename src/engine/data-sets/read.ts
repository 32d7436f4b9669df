// Reads a version's files on this node or another, without making a copy here.

import type { DataVersion } from "../../core/data/data-set.ts";
import type { Wanted } from "../../core/data/wanted.ts";
import { BlanketError } from "../../core/errors.ts";
import { referenceText } from "../../core/spec/data-use.ts";
import type { EnginePorts } from "../base/ports.ts";
import type { LoadedManifest, Manifests } from "../data-trees/manifests.ts";
import type { DataTrees } from "../data-trees/trees.ts";
import { readRemote } from "../files/remote-files.ts";
import { holdersAway } from "../files/result-files.ts";
import { type CopiesDeps, fetchOrderOf, holdersOf } from "./copies.ts";

export interface ReadDataDeps extends CopiesDeps {
  readonly ports: EnginePorts;
  readonly manifests: Manifests;
  readonly dataTrees: DataTrees;
}

/** @throws NODE_AWAY */
export function manifestOf(deps: ReadDataDeps, version: DataVersion): Promise<LoadedManifest> {
  return deps.manifests.obtain(version.tree, version.manifest, version.keepers);
}

/**
 * Frames from the first node that sends any. They may end before the last wanted file, and some of
 * those must have content. @throws NODE_AWAY, DATA_DAMAGED
 */
export async function readData(
  deps: ReadDataDeps,
  version: DataVersion,
  wanted: Wanted,
): Promise<AsyncIterable<Uint8Array>> {
  const { options, members, dataTrees } = deps;
  const { tree, sources } = fetchOrderOf(deps, version);
  const self = options.nodeId;
  const nodes = new Set([...(dataTrees.isWhole(tree) ? [self] : []), ...sources, self]);
  for (const node of [...nodes].filter(members.isAlive)) {
    const stream =
      node === self
        ? dataTrees.read(tree, await manifestOf(deps, version), wanted)
        : readRemote(deps, node, { kind: "data", tree, ...wanted });
    const begun = await ifBegun(stream);
    if (begun !== undefined) return begun;
  }
  const away = holdersOf(deps, version).filter((node) => !members.isAlive(node));
  if (away.length > 0) throw holdersAway(deps, away);
  const message = `no node has an intact copy of these files of ${referenceText(version)}; repair it with \`blanket data put ${referenceText(version)} DIR\`.`;
  throw new BlanketError("DATA_DAMAGED", message, { name: version.name, version: version.version });
}

/** Undefined if the stream is empty, or fails at once. */
async function ifBegun(stream: AsyncIterable<Uint8Array>) {
  const chunks = stream[Symbol.asyncIterator]();
  const first = await chunks.next().catch(() => undefined);
  if (first === undefined || first.done === true) return undefined;
  return (async function* (): AsyncGenerator<Uint8Array> {
    try {
      yield first.value;
      yield* { [Symbol.asyncIterator]: () => chunks };
    } finally {
      await chunks.return?.();
    }
  })();
}
