import type { FastifyInstance, FastifyReply } from "fastify";

import { formatTaskCursor } from "../../../contract/rest/task-cursor.ts";
import { parseTaskQuery } from "../../../contract/rest/task-query.ts";
import { retryTask } from "../../../contract/routes/edit.ts";
import { listMembers, listSteps } from "../../../contract/routes/group.ts";
import { rankMembers } from "../../../contract/routes/ranking.ts";
import { saveCheckpoint, tellProgress } from "../../../contract/routes/reports.ts";
import {
  approveStep,
  cancelTask,
  explainTask,
  findTask,
  listTasks,
  pauseTask,
  rejectStep,
  removeTask,
  resumeTask,
} from "../../../contract/routes/tasks.ts";
import { checkCheckpoint } from "../../../contract/schema/text-checks.ts";
import { restrictionOf } from "../../../core/access/caller.ts";
import { BlanketError } from "../../../core/errors.ts";
import type { SortKey } from "../../../core/group/results.ts";
import { limits } from "../../../core/limits.ts";
import type { Briefly } from "../../../core/task/brief.ts";
import { isFinal } from "../../../core/task/state.ts";
import type { LogControl } from "../../../ports/control/logs.ts";
import type { TaskControl } from "../../../ports/control/tasks.ts";
import { submitterOf } from "../callers.ts";
import { refuseStopping } from "../hooks.ts";
import { revisionsOf } from "../incoming/preconditions.ts";
import { controlFor } from "../incoming/restriction.ts";
import type { SendLongList } from "../memory/unread-responses.ts";
import { checkNote } from "../note.ts";
import { serve, type RouteDeps } from "../serve.ts";
import { parseWait, type Waits } from "../wait.ts";
import { withRevision } from "./edit.ts";

/** Task routes other than submission, editing and output. */
export function serveTasks(
  app: FastifyInstance,
  deps: RouteDeps<TaskControl & LogControl>,
  sendLongList: SendLongList,
  waits: Waits,
): void {
  const { control } = deps;
  serveList(app, control, sendLongList);
  serveFind(app, deps, waits);
  serve(app, removeTask, async (request) => {
    const { params, query } = request;
    const { id } = await control.remove(params.id, query.force ?? false, revisionsOf(request));
    return { id };
  });
  serve(app, explainTask, (request) => controlFor(request, control).why(request.params.id));
  serve(app, listSteps, (request) => controlFor(request, control).steps(request.params.id));
  serve(app, listMembers, (request) =>
    controlFor(request, control).members(request.params.id, request.query),
  );
  serveRanking(app, control);
  serveCancel(app, control);
  for (const route of [approveStep, rejectStep]) {
    const isApproved = route === approveStep;
    serve(app, route, (request) =>
      control.answer(request.params.id, { ...request.query, isApproved, by: submitterOf(request) }),
    );
  }
  serve(app, pauseTask, async (request, reply) =>
    withRevision(
      reply,
      await controlFor(request, control).pause(request.params.id, revisionsOf(request)),
    ),
  );
  serve(app, resumeTask, async (request, reply) =>
    withRevision(
      reply,
      await controlFor(request, control).resume(request.params.id, revisionsOf(request)),
    ),
  );
  serve(app, retryTask, async (request, reply) => {
    const { params, query } = request;
    const { steps: _steps, ...task } = await controlFor(request, control).retry(
      params.id,
      submitterOf(request),
      query.force ?? false,
      revisionsOf(request),
      { isFresh: query.fresh },
    );
    return reply.header("location", `/task/${task.id}`).code(201).send(task);
  });
  serve(app, tellProgress, ({ params, body: { progress, note, attempt } }) => {
    checkNote(note);
    return control.progress(params.id, progress, note ?? null, attempt);
  });
  serve(app, saveCheckpoint, ({ params, body: { checkpoint, files, attempt } }) => {
    checkCheckpoint(checkpoint, files);
    return control.checkpoint(params.id, checkpoint, attempt, files);
  });
}

function serveFind(
  app: FastifyInstance,
  deps: RouteDeps<TaskControl & LogControl>,
  waits: Waits,
): void {
  serve(app, findTask, async ({ params, query, caller }, reply) => {
    const waitMs = parseWait(query.wait);
    if (query.item !== undefined && waitMs > 0) {
      const message = "wait cannot be used with item; wait for the pack, or follow the item's log.";
      throw new BlanketError("QUERY_INVALID", message, { field: "wait" });
    }
    if (query.item !== undefined) {
      const item = { index: query.item, types: restrictionOf(caller) };
      return withRevision(reply, await deps.control.findItem(params.id, item));
    }
    const task = await controlFor(reply.request, deps.control).find(params.id);
    if (waitMs === 0 || isFinal(task.state)) return withRevision(reply, task);
    if (waits.open() >= limits.readWaitsMax) {
      const message = `${waits.open()} requests are already waiting on this node; poll without wait.`;
      throw new BlanketError("STREAMS_TOO_MANY", message, { id: task.id });
    }
    const latest = await waits.wait(task, waitMs, reply);
    if (!isFinal(latest.state)) refuseStopping(deps.stopping);
    return withRevision(reply, latest);
  });
}

function serveCancel(app: FastifyInstance, control: TaskControl): void {
  serve(app, cancelTask, async (request, reply) => {
    const { id } = request.params;
    const { force = false, teardown = false } = request.query;
    if (force && teardown) {
      const message = "teardown and force cannot be used together; leave out one of them.";
      throw new BlanketError("QUERY_INVALID", message, { field: "teardown" });
    }
    const task = teardown
      ? await controlFor(request, control).teardown(id, revisionsOf(request))
      : await controlFor(request, control).cancel(id, force, revisionsOf(request));
    // A task that is still HELD ends when its node is reachable again.
    const isPending = teardown ? !isFinal(task.state) : task.state === "HELD";
    return reply.code(isPending ? 202 : 200).send(withRevision(reply, task));
  });
}

function serveList(app: FastifyInstance, control: TaskControl, sendLongList: SendLongList): void {
  serve(app, listTasks, async (request, reply) => {
    const visible = controlFor(request, control);
    const { filter, page, count } = parseTaskQuery(request.query);
    if (count) return visible.count(filter);
    async function send(): Promise<void> {
      const isBrief = /\breturn=minimal\b/.test(String(request.headers["prefer"] ?? ""));
      const tasks = await visible.list(filter, page, isBrief);
      const last = tasks.length === page.limit ? tasks.at(-1) : undefined;
      if (last !== undefined) reply.header("link", `<${nextPage(request.url, last)}>; rel="next"`);
      // The schema of the route describes whole tasks, and that of the header what is left out.
      void (reply as FastifyReply).code(200).send(tasks);
    }
    await (page.limit > limits.listPage ? sendLongList(send) : send());
    return reply;
  });
}

function nextPage(url: string, last: Briefly): string {
  const query = new URLSearchParams(url.split("?", 2)[1]);
  query.delete("offset");
  query.set("cursor", formatTaskCursor(last));
  return `/task/?${query.toString()}`;
}

function serveRanking(app: FastifyInstance, control: TaskControl): void {
  serve(app, rankMembers, (request) => {
    const { sort, descending, ...query } = request.query;
    const { filter, page } = parseTaskQuery(query);
    const ranking = { sort: sort as SortKey | undefined, descending, limit: page.limit };
    return controlFor(request, control).ranking(request.params.id, filter, ranking);
  });
}
