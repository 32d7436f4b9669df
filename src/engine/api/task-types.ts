import { BlanketError } from "../../core/errors.ts";
import type { NodeId } from "../../core/ids.ts";
import { noSuchType } from "../../core/spec/type-name.ts";
import { type TypeEntry, clashingFile } from "../../core/task-type/type-entry.ts";
import type { ClusterType, TypeControl } from "../../ports/control/task-types.ts";
import type { EnginePorts, EngineOptions } from "../base/ports.ts";
import { callNode } from "../membership/call-node.ts";
import type { Members } from "../membership/members.ts";

interface TypeApiDeps {
  readonly ports: EnginePorts;
  readonly options: EngineOptions;
  readonly members: Members;
}

export function createTypeApi(deps: TypeApiDeps): TypeControl {
  const { ports, members, options } = deps;

  function digestAt(node: NodeId, name: string): string | undefined {
    return members.find(node)?.member.types[name];
  }

  function nodesWith(name: string): Record<string, string> {
    const nodes: Record<string, string> = {};
    for (const id of members.others()) {
      const digest = digestAt(id, name) ?? members.find(id)?.member.invalidTypes?.[name];
      if (digest !== undefined) nodes[members.nameOf(id)] = digest;
    }
    return nodes;
  }

  function view(entry: TypeEntry, isLocal: boolean): ClusterType {
    const own = isLocal ? { [options.name]: entry.digest } : {};
    return {
      ...entry,
      nodes: { ...own, ...nodesWith(entry.name) },
      ...clashesOf(deps, entry, isLocal),
    };
  }

  /** Fetches the type from the first peer that has it. @throws NODE_AWAY if it does not respond */
  async function fetchFromPeer(name: string): Promise<ClusterType | undefined> {
    const peer = members.others().find((id) => digestAt(id, name) !== undefined);
    if (peer === undefined) return undefined;
    const { entry } = await callNode(deps, peer, { kind: "type", name }, "type");
    return entry === undefined ? undefined : view(entry, false);
  }

  /** If the peer does not respond, falls back to what gossip says: the type exists and is valid. */
  async function fetchOrSummarize(name: string): Promise<ClusterType | undefined> {
    try {
      return await fetchFromPeer(name);
    } catch (error) {
      if (!(error instanceof BlanketError && error.code === "NODE_AWAY")) throw error;
      const nodes = nodesWith(name);
      const [digest = ""] = Object.values(nodes);
      return { name, configFile: "", digest, loadedAt: 0, document: null, problems: [], nodes };
    }
  }

  return {
    async types() {
      const local = ports.types.all().map((entry) => view(entry, true));
      const known = new Set(local.map(({ name }) => name));
      const remoteNames = new Set(
        members.others().flatMap((id) => Object.keys(members.find(id)?.member.types ?? {})),
      );
      const missing = [...remoteNames].filter((name) => !known.has(name));
      const others = await Promise.all(missing.map(fetchOrSummarize));
      const all = [...local, ...others.filter((entry) => entry !== undefined)];
      return all.toSorted((a, b) => (a.name < b.name ? -1 : 1));
    },
    async type(name) {
      const entry = ports.types.lookup(name);
      const found = entry === undefined ? await fetchFromPeer(name) : view(entry, true);
      if (found !== undefined) return found;
      const { directories } = ports.types;
      const sentence = noSuchType(name, ports.types.names(), directories);
      throw new BlanketError("TYPE_NOT_FOUND", sentence, { type: name, directories });
    },
  };
}

function clashesOf(
  { members, options }: TypeApiDeps,
  { name, ownFile, document }: TypeEntry,
  isLocal: boolean,
) {
  const clashes: Record<string, string> = {};
  const own = isLocal ? clashingFile(ownFile, document) : undefined;
  if (own !== undefined) clashes[options.name] = own;
  for (const id of members.others()) {
    const path = members.find(id)?.member.clashingFiles?.[name];
    if (path !== undefined) clashes[members.nameOf(id)] = path;
  }
  return Object.keys(clashes).length === 0 ? {} : { clashes };
}
