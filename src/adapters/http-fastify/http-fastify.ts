import type { AddressInfo, Socket } from "node:net";

import fastify, { type FastifyInstance } from "fastify";

import { BlanketError } from "../../core/errors.ts";
import { limits } from "../../core/limits.ts";
import { auditChanges } from "./audit.ts";
import { bindError, listenedHost, type BindOptions } from "./bind.ts";
import { acceptAnyBody } from "./body.ts";
import { admitCallers, type CallerOptions } from "./callers.ts";
import { answerClientError } from "./client-error.ts";
import { compressAnswers } from "./compress.ts";
import { createErrorHandler } from "./errors.ts";
import { createGuard } from "./guard.ts";
import { createHolds } from "./hold.ts";
import { closeAnswered, guardRequests, timeAnswers } from "./hooks.ts";
import { identifyActors, keepTasksPrivate } from "./incoming/actor.ts";
import { deferContinue } from "./incoming/expect-continue.ts";
import { preferOwnTasks } from "./incoming/own-names.ts";
import { prefixLinks } from "./incoming/path-prefix.ts";
import { checkAttemptRevisions } from "./incoming/preconditions.ts";
import { enforceRestrictions } from "./incoming/restriction.ts";
import { discardUnusedBodies } from "./incoming/unread.ts";
import { createBodyMeter } from "./memory/incomplete-bodies.ts";
import { boundUnreadResponses } from "./memory/unread-responses.ts";
import { serveAccess, serveCaller } from "./routes/access.ts";
import { serveBackup } from "./routes/backup.ts";
import { serveBlobs } from "./routes/blobs.ts";
import { serveBulk } from "./routes/bulk.ts";
import { serveChannels } from "./routes/channels.ts";
import { serveDataSets } from "./routes/data-sets.ts";
import { serveDescription } from "./routes/description.ts";
import { serveEdits } from "./routes/edit.ts";
import { serveEvents } from "./routes/events.ts";
import { serveExportImport } from "./routes/export-import.ts";
import { serveExternalWorkers } from "./routes/external.ts";
import { serveNodes } from "./routes/nodes.ts";
import { serveOperations } from "./routes/operations.ts";
import { serveOutput, withRawBytes } from "./routes/output.ts";
import { servePools } from "./routes/pools.ts";
import { serveReads } from "./routes/reads.ts";
import { serveSchedules } from "./routes/schedules.ts";
import { serveSecrets } from "./routes/secrets.ts";
import { serveLinks } from "./routes/sign-in-links.ts";
import { serveStats } from "./routes/stats.ts";
import { isWebSocket, serveStreams } from "./routes/streams.ts";
import { serveSubmit } from "./routes/submit.ts";
import { serveTaskTypes } from "./routes/task-types.ts";
import { serveTasks } from "./routes/tasks.ts";
import { serveDeliveries, serveHookList } from "./routes/webhooks.ts";
import { serveWorkers } from "./routes/workers.ts";
import { collectRoutes, type HttpDeps, type RouteDeps } from "./serve.ts";
import { openTls, type Tls, type TlsFiles } from "./tls.ts";
import { answerUnknownRoutes, collectPaths } from "./unknown-route.ts";
import { acceptUploads } from "./upload.ts";
import { validateQueries, withoutDefaultCompilers } from "./validation.ts";
import { createWaits } from "./wait.ts";
import { isBrowserAtRoot, serveWeb, type WebDirectories } from "./web/serve-web.ts";

export interface HttpOptions extends BindOptions, CallerOptions {
  /** Accepted Host names, in addition to localhost and the machine's own. */
  readonly hostNames: readonly string[];
  /** The limit for each uploaded file. */
  readonly uploadBytesMax: number;
  /** The disk space that uploads may take. */
  readonly spareBytes?: () => number;
  /** Undefined for plain HTTP. */
  readonly tls: TlsFiles | undefined;
  readonly web: WebDirectories;
  readonly webUrl?: string | undefined;
}

export interface HttpServer {
  /** @throws PORT_TAKEN, CONFIG_INVALID */
  start(): Promise<{ readonly url: string; readonly port: number }>;
  /**
   * Ends streams and long polls, lets other requests finish, and closes the rest at the deadline.
   */
  stop(deadlineMs: number): Promise<void>;
}

/** The time to receive a whole request. The largest upload needs 1.2 MB/s to fit. */
const requestTimeoutMs = 15 * 60_000;
const headersTimeoutMs = 15_000;
const timeoutsCheckedEveryMs = 5_000;
/** Longer than the idle timeouts of proxies and clients, so that they close first. */
const keepAliveTimeoutMs = 72_000;
/** Large, because a whole result path is a single parameter. */
const paramLengthMax = 8_192;

const serverOptions = {
  requestTimeout: requestTimeoutMs,
  keepAliveTimeout: keepAliveTimeoutMs,
  headersTimeout: headersTimeoutMs,
  connectionsCheckingInterval: timeoutsCheckedEveryMs,
  // The guard rejects a missing Host in the standard error format.
  requireHostHeader: false,
  shouldUpgradeCallback: isWebSocket,
};

export function createHttpServer(deps: HttpDeps, options: HttpOptions): HttpServer {
  const stopping = new AbortController();
  /** Tracked here, because the server does not know sockets that are still in the TLS handshake. */
  const sockets = new Set<Socket>();
  let app: FastifyInstance | undefined;
  let tls: Tls | undefined;
  let started: Promise<{ url: string; port: number }> | undefined;
  let stopped: Promise<void> | undefined;

  async function listen(): Promise<{ url: string; port: number }> {
    tls = options.tls && (await openTls(options.tls, serverOptions, deps));
    app = await build(deps, options, { stopping: stopping.signal, tls });
    app.server.on("connection", (socket: Socket) => {
      sockets.add(socket);
      socket.once("close", () => sockets.delete(socket));
    });
    const host = listenedHost(options.host);
    try {
      await app.listen({ host, port: options.port });
    } catch (cause) {
      tls?.stop();
      await app.close();
      throw bindError(cause, { ...options, host });
    }
    const { port } = app.server.address() as AddressInfo;
    return { url: urlOf(options, port), port };
  }

  async function close(deadlineMs: number): Promise<void> {
    const cancel = deps.clock.after(deadlineMs, () => {
      for (const socket of sockets) socket.destroy();
    });
    stopping.abort();
    await started?.catch(() => undefined);
    tls?.stop();
    await app?.close();
    cancel();
  }

  return {
    start: () => (started ??= listen()),
    stop: (deadlineMs) => (stopped ??= close(deadlineMs)),
  };
}

async function build(
  deps: HttpDeps,
  options: HttpOptions,
  { stopping, tls }: { readonly stopping: AbortSignal; readonly tls: Tls | undefined },
): Promise<FastifyInstance> {
  const { hostNames, uploadBytesMax, spareBytes } = options;
  const handleError = createErrorHandler(deps);
  const app = fastify({
    logger: false,
    requestTimeout: requestTimeoutMs,
    keepAliveTimeout: keepAliveTimeoutMs,
    exposeHeadRoutes: true,
    forceCloseConnections: "idle",
    // `guardRequests` returns the 503 in the standard error format.
    return503OnClosing: false,
    routerOptions: { ignoreTrailingSlash: true, maxParamLength: paramLengthMax },
    ...(tls === undefined ? { http: serverOptions } : { serverFactory: tls.serve }),
    rewriteUrl: (request) => (isBrowserAtRoot(request) ? "/ui" : withRawBytes(request.url ?? "/")),
    clientErrorHandler: answerClientError,
    frameworkErrors: handleError,
    schemaController: withoutDefaultCompilers,
  });
  app.server.maxConnections = limits.connectionsMax;
  app.setErrorHandler(handleError);
  const meter = createBodyMeter(deps.clock);
  acceptAnyBody(app, meter);
  validateQueries(app);
  if (options.isOnlyForHooks) return withOnlyHooks(app, deps, options, stopping);
  guardRequests(app, createGuard(hostNames), stopping);
  admitCallers(app, deps, options);
  preferOwnTasks(app, deps.control);
  keepTasksPrivate(app, deps.control);
  enforceRestrictions(app, deps.control);
  identifyActors(app, deps.control);
  deferContinue(app, deps.control);
  checkAttemptRevisions(app, deps.control);
  auditChanges(app, deps.log);
  prefixLinks(app);
  timeAnswers(app, deps.metrics);
  closeAnswered(app, stopping);
  discardUnusedBodies(app);
  const sendLongList = boundUnreadResponses(app, deps.clock);
  compressAnswers(app);
  const [paths, routes] = [collectPaths(app), collectRoutes(app)];
  answerUnknownRoutes(app, paths);
  acceptUploads(app, meter);
  const holds = createHolds(deps, stopping);
  deps.metrics.gauge("streams_open", holds.open);
  const routeDeps = { ...deps, holds, stopping, uploadBytesMax, spareBytes };
  await serveResources(app, routeDeps, sendLongList);
  serveCaller(app, routeDeps, options);
  serveLinks(app, routeDeps, options);
  serveDeliveries(app, deps, options.readOnly);
  serveDescription(app, routes);
  serveWeb(app, options.web);
  return app;
}

/** Has no other route, so a proxy or tunnel to it cannot lend anybody a local caller's rights. */
function withOnlyHooks(
  app: FastifyInstance,
  deps: HttpDeps,
  { readOnly }: HttpOptions,
  stopping: AbortSignal,
): FastifyInstance {
  app.server.maxConnections = limits.hookConnectionsMax;
  app.server.requestTimeout = limits.hookRequestMsMax;
  closeAnswered(app, stopping);
  app.addHook("onRequest", ({ is404 }, _reply, done) => {
    if (is404) done(new BlanketError("ROUTE_UNKNOWN", "this port serves only POST /hook/NAME."));
    else done();
  });
  guardRequests(app, createGuard([]), stopping);
  serveDeliveries(app, deps, readOnly);
  return app;
}

async function serveResources(
  app: FastifyInstance,
  routeDeps: RouteDeps<HttpDeps["control"]>,
  sendLongList: ReturnType<typeof boundUnreadResponses>,
): Promise<void> {
  const waits = createWaits(routeDeps);
  serveSubmit(app, routeDeps, waits);
  await serveBlobs(app, routeDeps);
  serveExportImport(app, routeDeps);
  await serveBackup(app, routeDeps);
  serveTasks(app, routeDeps, sendLongList, waits);
  await serveEdits(app, routeDeps);
  serveBulk(app, routeDeps);
  serveOutput(app, routeDeps);
  serveReads(app, routeDeps);
  serveStreams(app, routeDeps);
  serveTaskTypes(app, routeDeps);
  serveWorkers(app, routeDeps);
  await serveExternalWorkers(app, routeDeps);
  serveNodes(app, routeDeps);
  serveEvents(app, routeDeps);
  serveOperations(app, routeDeps);
  serveStats(app, routeDeps);
  serveAccess(app, routeDeps);
  serveSecrets(app, routeDeps);
  await serveDataSets(app, routeDeps);
  servePools(app, routeDeps);
  serveChannels(app, routeDeps);
  serveHookList(app, routeDeps);
  serveSchedules(app, routeDeps);
}

function urlOf({ host: given, tls }: HttpOptions, port: number): string {
  const host = listenedHost(given);
  const reachable = host === "0.0.0.0" ? "127.0.0.1" : host === "::" ? "::1" : host;
  const scheme = tls === undefined ? "http" : "https";
  return `${scheme}://${reachable.includes(":") ? `[${reachable}]` : reachable}:${port}`;
}
