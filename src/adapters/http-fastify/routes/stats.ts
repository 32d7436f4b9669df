import type { FastifyInstance } from "fastify";

import { showCurrentStats, showStats } from "../../../contract/routes/stats.ts";
import type { StatsControl } from "../../../ports/control/stats.ts";
import { type RouteDeps, serve } from "../serve.ts";

export function serveStats(app: FastifyInstance, { control }: RouteDeps<StatsControl>): void {
  serve(app, showStats, (request, reply) => reply.send(control.stats(request.query)));
  serve(app, showCurrentStats, (_request, reply) => reply.send(control.currentStats()));
}
