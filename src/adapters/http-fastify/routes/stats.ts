import type { FastifyInstance } from "fastify";

import { parseUsageIds } from "../../../contract/rest/task-query.ts";
import {
  showCurrentStats,
  showRecentFailures,
  showStats,
  showUsage,
  showUsageHistory,
  listGpus,
  listOwners,
  showHours,
} from "../../../contract/routes/stats.ts";
import type { LogControl } from "../../../ports/control/logs.ts";
import type { StatsControl } from "../../../ports/control/stats.ts";
import { controlFor } from "../incoming/restriction.ts";
import { type RouteDeps, serve } from "../serve.ts";

export function serveStats(
  app: FastifyInstance,
  { control }: RouteDeps<StatsControl & LogControl>,
): void {
  serve(app, showStats, ({ query }) => control.stats(query));
  serve(app, showCurrentStats, () => control.currentStats());
  serve(app, showRecentFailures, () => control.recentFailures());
  serve(app, listGpus, () => control.gpus());
  serve(app, listOwners, () => control.owners());
  serve(app, showHours, ({ query }) => control.hours(query));
  serve(app, showUsageHistory, ({ params }) => control.usageHistory(params.id));
  serve(app, showUsage, (request) =>
    controlFor(request, control).usage(parseUsageIds(request.query.ids)),
  );
}
