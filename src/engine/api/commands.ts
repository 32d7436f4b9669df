import type { NodeId, TaskId } from "../../core/ids.ts";
import { rfc3339 } from "../../core/rfc3339.ts";
import type { OpenCommand, OpenCommandsView } from "../../core/stream/commands.ts";
import type { CommandControl } from "../../ports/control/streams.ts";
import type { EngineOptions } from "../base/ports.ts";
import { findNode } from "../membership/find-node.ts";
import type { Members } from "../membership/members.ts";
import type { Lookup } from "../replication/lookup.ts";
import type { OpenCommands } from "../streams/open-commands.ts";

interface CommandApiDeps {
  readonly options: EngineOptions;
  readonly members: Members;
  readonly lookup: Lookup;
  readonly openCommands: OpenCommands;
}

/** Short, because `show` should not wait for one slow node. */
const timeoutMs = 1_500;

export function createCommandApi(deps: CommandApiDeps): CommandControl {
  const { lookup } = deps;
  return {
    async commandsInTask(idOrPrefix) {
      const { id, started, imported } = await lookup.record(await lookup.id(idOrPrefix));
      // A command may have outlived an earlier attempt on another node.
      const nodes = imported ? [] : Object.values(started).map(({ node }) => node);
      return gather(deps, [...new Set(nodes)], id);
    },
    commandsOnNode: async (nameOrId) => gather(deps, [findNode(deps, nameOrId)]),
  };
}

async function gather(
  deps: CommandApiDeps,
  nodes: readonly NodeId[],
  id?: TaskId,
): Promise<OpenCommandsView> {
  const answers = await Promise.all(
    nodes.map(async (node) => ({
      node: deps.members.nameOf(node),
      open: await ask(deps, node, id),
    })),
  );
  const commands = answers
    .flatMap(({ node, open = [] }) => open.map((command) => ({ ...command, node })))
    .toSorted((left, right) => left.startedAt - right.startedAt)
    .map(({ task, node, program, by, startedAt, endsWithTask }) => {
      return {
        task,
        node,
        program,
        by,
        startedAt: rfc3339(startedAt),
        endsWithTask,
      };
    });
  return { commands, missingNodes: answers.flatMap(({ node, open }) => (open ? [] : node)) };
}

/** Undefined if the node may have commands, but does not say. */
async function ask(
  { options, members, openCommands }: CommandApiDeps,
  node: NodeId,
  id: TaskId | undefined,
): Promise<readonly OpenCommand[] | undefined> {
  if (node === options.nodeId) return openCommands.list(id);
  if (!members.isAlive(node)) return [];
  const response = await members.rpc.call(node, { kind: "commands", ...(id && { id }) }, timeoutMs);
  return response?.kind === "commands" ? response.commands : undefined;
}
