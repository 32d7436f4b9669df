import type { FastifyInstance } from "fastify";

import {
  cordonNode,
  createJoinToken,
  drainNode,
  findNode,
  listNodes,
  removeNode,
  rotateSecret,
  uncordonNode,
} from "../../../contract/routes/nodes.ts";
import type { NodeControl } from "../../../ports/control/nodes.ts";
import { refuseAnybody } from "../callers.ts";
import { serve, type RouteDeps } from "../serve.ts";

export function serveNodes(app: FastifyInstance, { control }: RouteDeps<NodeControl>): void {
  serve(app, listNodes, () => control.nodes());
  serve(app, findNode, ({ params }) => control.node(params.id));
  serve(app, cordonNode, ({ params }) => control.cordon(params.id, true));
  serve(app, uncordonNode, ({ params }) => control.cordon(params.id, false));
  serve(app, drainNode, ({ params }) => control.drain(params.id));
  serve(app, removeNode, async ({ params }) => ({ id: (await control.removeNode(params.id)).id }));
  serve(app, rotateSecret, (request, reply) => {
    refuseAnybody(request);
    void reply.header("cache-control", "no-store");
    return control.rotateSecret();
  });
  serve(app, createJoinToken, (request, reply) => {
    refuseAnybody(request);
    return reply.header("cache-control", "no-store").send({ token: control.joinToken() });
  });
}
