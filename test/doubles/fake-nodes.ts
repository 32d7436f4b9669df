import { BlanketError } from "../../src/core/errors.ts";
import type { NodeView } from "../../src/core/membership/node-view.ts";
import type { NodeControl } from "../../src/ports/control/nodes.ts";

type FakeNodes = Omit<
  NodeControl,
  "joinToken" | "rotateSecret" | "listIsolationRisks" | "liftIsolation"
>;

/** The part of the fake control that manages `nodes`, which hold no votes or files. */
export function fakeNodes(nodes: Map<string, NodeView>): FakeNodes {
  const fake: FakeNodes = {
    nodes: async () => [...nodes.values()],
    async node(nameOrId) {
      const node = [...nodes.values()].find(
        ({ id, name }) => name === nameOrId || id.startsWith(nameOrId),
      );
      if (node !== undefined) return node;
      throw new BlanketError("NODE_UNKNOWN", `no node is called ${nameOrId}.`);
    },
    async cordon(nameOrId, cordoned) {
      const node = { ...(await fake.node(nameOrId)), cordoned };
      nodes.set(node.id, node);
      return node;
    },
    commandsOnNode: async () => ({ commands: [], missingNodes: [] }),
    drain: (nameOrId) => fake.cordon(nameOrId, true),
    async removeNode(nameOrId) {
      const node = await fake.node(nameOrId);
      nodes.delete(node.id);
      return { id: node.id, ...(await fake.previewRemoval([])), remaining: 0 };
    },
    async recover(names) {
      const none = { count: 0, ids: [] };
      const fates = { running: none, waiting: none, rerun: none, givenUp: none };
      return { nodes: names, ...fates, records: 0, pinned: 0, filesLost: 0, remaining: 0 };
    },
    evacuate: (names) => Promise.all(names.map((name) => fake.cordon(name, true))),
    async evacuationProgress(nameOrId) {
      await fake.node(nameOrId);
      return { isSafe: true, running: 0, votes: 0, files: 0 };
    },
    async previewRemoval(names) {
      await Promise.all(names.map((name) => fake.node(name)));
      const none = {
        votes: 0,
        stranded: 0,
        strandedRecords: 0,
        blocked: 0,
        pinned: 0,
        filesLost: 0,
      };
      return { ...none, strandedIds: [], blockedBy: [] };
    },
  };
  return fake;
}
