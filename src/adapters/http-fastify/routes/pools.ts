import type { FastifyInstance, FastifyRequest } from "fastify";

import {
  getPool,
  listPools,
  pauseTaskType,
  resetPoolLimit,
  resumeTaskType,
  setPoolLimit,
} from "../../../contract/routes/pools.ts";
import { invalid } from "../../../contract/schema/text-checks.ts";
import { isTable } from "../../../core/input/is-table.ts";
import { isPoolLimit, limitAdvice } from "../../../core/spec/pool-rule.ts";
import type { PoolControl } from "../../../ports/control/pools.ts";
import { readJsonBody } from "../body.ts";
import { submitterOf } from "../callers.ts";
import { controlFor } from "../incoming/restriction.ts";
import { serve, type RouteDeps } from "../serve.ts";

const example = '{"limit": 4}';

export function servePools(app: FastifyInstance, { control }: RouteDeps<PoolControl>): void {
  serve(app, listPools, (request) => controlFor(request, control).pools());
  serve(app, getPool, (request) => controlFor(request, control).pool(request.params.name));
  serve(app, setPoolLimit, async (request, reply) => {
    const { pool, created } = await control.setPoolLimit(request.params.name, readLimit(request));
    return reply.code(created ? 201 : 200).send(pool);
  });
  serve(app, resetPoolLimit, (request) => control.resetPoolLimit(request.params.name));
  serve(app, pauseTaskType, (request) =>
    control.setTypePaused(request.params.name, true, submitterOf(request)),
  );
  serve(app, resumeTaskType, (request) =>
    control.setTypePaused(request.params.name, false, submitterOf(request)),
  );
}

function readLimit(request: FastifyRequest): number {
  const body = readJsonBody(request, example);
  const { limit, ...others } = isTable(body) ? body : {};
  if (limit === undefined || Object.keys(others).length > 0) {
    throw invalid("limit", `the body must have one field, limit, such as ${example}.`);
  }
  if (isPoolLimit(limit)) return limit;
  throw invalid("limit", `limit is ${JSON.stringify(limit).slice(0, 80)}; ${limitAdvice}.`);
}
