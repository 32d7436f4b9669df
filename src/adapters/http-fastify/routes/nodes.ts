import type { FastifyInstance } from "fastify";

import {
  createJoinToken,
  liftIsolation,
  listIsolationRisks,
  rotateSecret,
} from "../../../contract/routes/access.ts";
import {
  cordonNode,
  drainNode,
  evacuateNodes,
  findNode,
  listNodes,
  previewRemoval,
  recover,
  removeNode,
  showEvacuation,
  uncordonNode,
} from "../../../contract/routes/nodes.ts";
import { wakeNode } from "../../../contract/routes/wake.ts";
import type { NodeControl } from "../../../ports/control/nodes.ts";
import { controlFor } from "../incoming/restriction.ts";
import { serve, type RouteDeps } from "../serve.ts";

export function serveNodes(app: FastifyInstance, { control }: RouteDeps<NodeControl>): void {
  serve(app, listNodes, (request) => controlFor(request, control).nodes());
  serve(app, findNode, ({ params }) => control.node(params.id));
  serve(app, cordonNode, ({ params }) => control.cordon(params.id, true));
  serve(app, uncordonNode, ({ params }) => control.cordon(params.id, false));
  serve(app, drainNode, ({ params }) => control.drain(params.id));
  serve(app, wakeNode, async ({ params }, reply) =>
    reply.code(202).send({ id: await control.wake(params.id) }),
  );
  serve(app, rotateSecret, (_request, reply) => {
    void reply.header("cache-control", "no-store");
    return control.rotateSecret();
  });
  serve(app, listIsolationRisks, () => control.listIsolationRisks());
  serve(app, liftIsolation, async () => ({ wasIsolated: await control.liftIsolation() }));
  serve(app, evacuateNodes, ({ query }) => control.evacuate(query.nodes.split(",")));
  serve(app, showEvacuation, ({ params }) => control.evacuationProgress(params.id));
  serve(app, previewRemoval, ({ query }) => control.previewRemoval(query.nodes?.split(",") ?? []));
  serve(app, recover, ({ query }) => control.recover(query.nodes?.split(",") ?? [], query.dryRun));
  serve(app, removeNode, async ({ params }, reply) => {
    const removal = await control.removeNode(params.id);
    return reply.code(removal.remaining > 0 ? 202 : 200).send(removal);
  });
  serve(app, createJoinToken, (_request, reply) => {
    void reply.header("cache-control", "no-store");
    return { token: control.joinToken() };
  });
}
