import type { FastifyInstance } from "fastify";

import { parseTaskQuery } from "../../../contract/rest/task-query.ts";
import {
  showConfig,
  showHealthReport,
  showLiveness,
  showMetrics,
  showReadiness,
  showStatus,
  showVersion,
} from "../../../contract/routes/operations.ts";
import { BlanketError } from "../../../core/errors.ts";
import type { TaskFilter } from "../../../core/task/filter.ts";
import type { Control } from "../../../ports/control/control.ts";
import type { NodeStatus } from "../../../ports/control/status.ts";
import { examine, readFacts } from "../../../present/health/examine.ts";
import { serve, type RouteDeps } from "../serve.ts";
import { typeViews } from "./task-types.ts";

export function serveOperations(
  app: FastifyInstance,
  { control, metrics, clock }: RouteDeps<Control>,
): void {
  serve(app, showVersion, () => control.version());
  serve(app, showConfig, () => control.config());
  serve(app, showStatus, () => control.status());
  serve(app, showLiveness, () => ({ live: true }));
  serve(app, showReadiness, () => {
    const status = control.status();
    if (!status.ready) throw notReady(status);
    return { ready: true };
  });
  serve(app, showHealthReport, async (request) => {
    const visible = { ...control, ...request.callerControl };
    const taskTypes = async () => typeViews(await control.types(), control);
    const tasks = (filter: TaskFilter) => visible.list(filter, parseTaskQuery({}).page);
    // Every reader gets this report, so it must not point to ways around isolation.
    const facts = await readFacts({
      ...visible,
      taskTypes,
      tasks,
      dataSets: () => control.dataSets(request.actor),
      isolationRisks: () => undefined,
    });
    return { node: facts.status.node, findings: examine(facts, clock.now()) };
  });
  serve(app, showMetrics, (_request, reply) => {
    reply.type("text/plain; version=0.0.4; charset=utf-8");
    return metrics.text();
  });
}

function notReady({ problems, store, runner, syncing }: NodeStatus): BlanketError {
  const why = problems[0] ?? "it is starting or stopping; retry later.";
  const whileSynced = runner.problem === undefined ? "NODE_STOPPING" : "KEEPER_UNAVAILABLE";
  const whileOpen = syncing ? "NODE_SYNCING" : whileSynced;
  const code = store.open ? whileOpen : "STORE_UNAVAILABLE";
  return new BlanketError(code, `the node is not ready: ${why}`, { problems });
}
