import type { FastifyInstance } from "fastify";

import type { AnswerOf, PartOf } from "../../../contract/rest/route.ts";
import { mapInPages, parseTaskCursor } from "../../../contract/rest/task-cursor.ts";
import { parseTaskQuery } from "../../../contract/rest/task-query.ts";
import { changeTasks, listFailures, listSizes } from "../../../contract/routes/bulk.ts";
import { BlanketError } from "../../../core/errors.ts";
import { limits } from "../../../core/limits.ts";
import { mapConcurrent } from "../../../core/map-concurrent.ts";
import { failureReason, groupFailures } from "../../../core/stats/failures.ts";
import {
  defaultStates,
  isSkippedError,
  startedLast,
  type BulkAction,
} from "../../../core/task/bulk-action.ts";
import type { TaskFilter, TaskPage } from "../../../core/task/filter.ts";
import { hasFailed, taskStates } from "../../../core/task/state.ts";
import type { TaskView } from "../../../core/task/task-view.ts";
import type { OwnNameControl } from "../../../ports/control/owners.ts";
import type { TaskControl } from "../../../ports/control/tasks.ts";
import { limitsOf, submitterOf } from "../callers.ts";
import { refuse } from "../errors.ts";
import { preferOwn } from "../incoming/own-names.ts";
import { controlFor } from "../incoming/restriction.ts";
import { serve, type RouteDeps } from "../serve.ts";

type Failure = AnswerOf<typeof changeTasks>["failures"][number];

/** A copy waits for the copies of its dependencies, so those must exist first. */
function atOnceFor(action: BulkAction, tasks: readonly Pick<TaskView, "after">[]): number {
  const isOrdered = action === "retry" && tasks.some(({ after }) => after.length > 0);
  return isOrdered ? 1 : limits.bulkAtOnceMax;
}

export function serveBulk(
  app: FastifyInstance,
  deps: RouteDeps<TaskControl & OwnNameControl>,
): void {
  serve(app, changeTasks, async (request) => {
    const control = controlFor(request, deps.control);
    const { action, filter: given, dryRun = false, fresh } = request.body;
    const parent = given.parent && (await preferOwn(control, request, given.parent));
    const { filter: asked, page } = readFilter(action, { ...given, ...(parent && { parent }) });
    const skipsRetried = action === "retry" && asked.retried === undefined;
    const filter = skipsRetried ? { ...asked, retried: false } : asked;
    const skipped = skipsRetried ? await control.count({ ...asked, retried: true }) : 0;
    const matched = await control.count(filter);
    const others = matched - (await control.count({ ...filter, mine: true }));
    const counts = { matched, ...(skipped > 0 && { skipped }), ...(others > 0 && { others }) };
    if (dryRun) {
      const allowed = limitsOf(request)?.own ? { ...filter, mine: true } : filter;
      return { ...counts, ...(await freedBy(action, control, allowed)), done: 0, failures: [] };
    }
    const tasks = await mapTasks(control, filter, page, ({ id, state, after }) => ({
      id,
      state,
      after,
    }));
    const failures: Failure[] = [];
    // Concurrent, so that a task whose processes are slow to exit does not delay the rest.
    await mapConcurrent(startedLast(tasks).flat(), atOnceFor(action, tasks), async ({ id }) => {
      try {
        await changes[action](control, id, submitterOf(request), fresh);
      } catch (error) {
        const wasOpen = action === "cancel" && !filter.states.includes("SKIPPED");
        if (wasOpen && isSkippedError(error)) return;
        failures.push({ id, ...refuse(deps, error, request).body });
      }
    });
    return { ...counts, done: tasks.length - failures.length, failures };
  });
  serve(app, listFailures, async (request) => {
    const control = controlFor(request, deps.control);
    const { filter: asked } = parseTaskQuery(request.query);
    const states = (asked.states ?? taskStates).filter(hasFailed);
    const filter = { retried: false, ...asked, states };
    const page = { limit: limits.bulkTasksMax, newestFirst: true };
    const failed = await mapTasks(control, filter, page, (task) => {
      const { id, type, state, lastUpdatedAt } = task;
      return { id, type, state, reason: failureReason(task), lastUpdatedAt };
    });
    const total = failed.length < page.limit ? failed.length : await control.count(filter);
    return { total, groups: groupFailures(failed) };
  });
  serve(app, listSizes, async (request) => {
    const { limit, ...query } = request.query;
    const sizes = await controlFor(request, deps.control).sizes(parseTaskQuery(query).filter);
    return { ...sizes, tasks: sizes.tasks.slice(0, limit) };
  });
}

async function freedBy(action: BulkAction, control: TaskControl, filter: TaskFilter) {
  if (action !== "remove") return {};
  const { totalBytes, missingNodes } = await control.sizes(filter);
  return { frees: { totalBytes, missingNodes } };
}

type Change = (
  control: TaskControl,
  id: string,
  submittedBy: string,
  isFresh?: boolean,
) => Promise<unknown>;

const changes: Readonly<Record<BulkAction, Change>> = {
  cancel: (control, id) => control.cancel(id),
  remove: (control, id) => control.remove(id),
  retry: (control, id, by, isFresh) => control.retry(id, by, false, undefined, { isFresh }),
  pause: (control, id) => control.pause(id),
  resume: (control, id) => control.resume(id),
};

/** Reuses the query parser of `GET /task/`, which expects lists and times as strings. */
function readFilter(action: BulkAction, given: PartOf<typeof changeTasks, "body">["filter"]) {
  const {
    limit = limits.bulkTasksMax,
    reverseSort = false,
    label,
    retried,
    automatic,
    folded,
    members,
    mine = false,
    ...fields
  } = given;
  const texts = Object.fromEntries(
    Object.entries(fields).map(([name, value]) => [name, String(value)]),
  );
  for (const [name, text] of Object.entries(texts)) {
    if (name !== "maxTags" && /^[\s,]*$/.test(text)) throw emptyFilter(`filter.${name}`);
  }
  if (label?.length === 0) throw emptyFilter("filter.label");
  const { filter, page } = parseTaskQuery({
    ...texts,
    ...(label === undefined ? {} : { label }),
    ...(retried === undefined ? {} : { retried }),
    ...(automatic === undefined ? {} : { automatic }),
    ...(folded === undefined ? {} : { folded }),
    ...(members === undefined ? {} : { members }),
    mine,
    limit,
    reverseSort,
  });
  return { filter: { ...filter, ...statesFor(action, filter) }, page };
}

function statesFor(action: BulkAction, { states, until }: TaskFilter) {
  if (states !== undefined) return { states };
  return {
    states: defaultStates(action, until !== undefined),
    ...(action === "pause" && { withRestored: true }),
  };
}

/**
 * A query may have empty parameters, because forms send them. In a bulk filter, an empty value is
 * probably an unset shell variable, and ignoring it would change every task.
 */
function emptyFilter(field: string): BlanketError {
  return new BlanketError(
    "FIELD_INVALID",
    `the field ${field} is empty; give it a value, or omit it to match all tasks.`,
    { field },
  );
}

async function mapTasks<T>(
  control: TaskControl,
  filter: TaskFilter,
  { limit, newestFirst }: Pick<TaskPage, "limit" | "newestFirst">,
  pick: (task: TaskView) => T,
): Promise<readonly T[]> {
  return mapInPages(limit, pick, (size, cursor) => {
    const after = cursor === undefined ? {} : { after: parseTaskCursor(cursor) };
    return control.list(filter, { offset: 0, limit: size, newestFirst, ...after });
  });
}
