import type { FastifyInstance, FastifyRequest } from "fastify";

import { deliverHook, listHooks } from "../../../contract/routes/hooks.ts";
import { BlanketError, type ErrorCode } from "../../../core/errors.ts";
import { type HookRequest, hookSubmitter } from "../../../core/hook/hook.ts";
import type { HookControl } from "../../../ports/control/hooks.ts";
import { originOf } from "../caller-address.ts";
import { readOnly } from "../callers.ts";
import { controlFor } from "../incoming/restriction.ts";
import { serve, type RouteDeps } from "../serve.ts";

type Deps = Pick<RouteDeps<HookControl>, "control" | "log">;

export function serveHookList(app: FastifyInstance, { control }: Deps): void {
  serve(app, listHooks, (request) => controlFor(request, control).hooks(request.query));
}

/** The mistakes in a sender's setup that the engine does not see. */
const earlyRefusals: ReadonlySet<ErrorCode> = new Set(["BODY_TOO_LARGE", "API_READ_ONLY"]);

export function serveDeliveries(
  app: FastifyInstance,
  { control, log }: Deps,
  isReadOnly: boolean,
): void {
  app.addHook("onError", ({ routeOptions, params }, _reply, error: unknown, done) => {
    const isEarly = error instanceof BlanketError && earlyRefusals.has(error.code);
    if (isEarly && routeOptions.config.contract?.isHook) {
      control.noteRefusedDelivery((params as { readonly name: string }).name, error);
    }
    done();
  });
  serve(app, deliverHook, async (request, reply) => {
    if (isReadOnly) throw readOnly();
    const { name } = request.params;
    const { address: from } = originOf(request.raw);
    const result = await control.deliver(name, hookRequestOf(request));
    const status = result.outcome === "started" ? 201 : result.outcome === "held" ? 202 : 200;
    const [who, what] = [hookSubmitter(name), `POST /hook/${name}`];
    const made = status !== 200 && { made: `/task/${result.task}` };
    log.info("audit", { kind: "audit", who, what, from, status, ...made });
    reply.code(status);
    return result;
  });
}

/** Node.js reads headers as Latin-1, but a secret in one is UTF-8. */
function hookRequestOf({ headers, body }: FastifyRequest): HookRequest {
  const texts = Object.entries(headers).map(([name, value]) => [
    name,
    Buffer.from(String(value), "latin1").toString(),
  ]);
  return {
    headers: Object.fromEntries(texts),
    body: body instanceof Uint8Array ? body : new Uint8Array(),
  };
}
