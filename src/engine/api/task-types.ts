import { BlanketError } from "../../core/errors.ts";
import type { NodeId } from "../../core/ids.ts";
import type { TypeEntry } from "../../core/task-type/type-entry.ts";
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
      const digest = digestAt(id, name);
      if (digest !== undefined) nodes[members.nameOf(id)] = digest;
    }
    return nodes;
  }

  function view(entry: TypeEntry, isHere: boolean): ClusterType {
    const own = isHere ? { [options.name]: entry.digest } : {};
    return { ...entry, nodes: { ...own, ...nodesWith(entry.name) } };
  }

  /** As the first node that has it tells it. @throws NODE_AWAY where it does not answer */
  async function fromElsewhere(name: string): Promise<ClusterType | undefined> {
    const holder = members.others().find((id) => digestAt(id, name) !== undefined);
    if (holder === undefined) return undefined;
    const { entry } = await callNode(deps, holder, { kind: "type", name }, "type");
    return entry === undefined ? undefined : view(entry, false);
  }

  /** Where its node does not answer, what all were told of it: it is there, and loads. */
  async function summaryOf(name: string): Promise<ClusterType | undefined> {
    try {
      return await fromElsewhere(name);
    } catch (error) {
      if (!(error instanceof BlanketError && error.code === "NODE_AWAY")) throw error;
      const nodes = nodesWith(name);
      const [digest = ""] = Object.values(nodes);
      return { name, configFile: "", digest, loadedAt: 0, document: null, problems: [], nodes };
    }
  }

  return {
    async types() {
      const here = ports.types.all().map((entry) => view(entry, true));
      const known = new Set(here.map(({ name }) => name));
      const elsewhere = new Set(
        members.others().flatMap((id) => Object.keys(members.find(id)?.member.types ?? {})),
      );
      const missing = [...elsewhere].filter((name) => !known.has(name));
      const others = await Promise.all(missing.map(summaryOf));
      const all = [...here, ...others.filter((entry) => entry !== undefined)];
      return all.toSorted((a, b) => (a.name < b.name ? -1 : 1));
    },
    async type(name) {
      const entry = ports.types.lookup(name);
      const found = entry === undefined ? await fromElsewhere(name) : view(entry, true);
      if (found !== undefined) return found;
      throw new BlanketError(
        "TYPE_NOT_FOUND",
        `there is no task type ${name}; \`blanket ls types\` shows all ${ports.types.names().length}.`,
        { type: name },
      );
    },
  };
}
