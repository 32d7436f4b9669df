import type { FastifyInstance, FastifyRequest } from "fastify";

import {
  checkScheduleName,
  parseBackfill,
  parsePreview,
  parseSchedule,
  parseUpcoming,
  patchSchedule,
  withNotifyInTask,
  splitAuthor,
  splitPerson,
  splitSealed,
} from "../../../contract/rest/schedule.ts";
import { parseOwners } from "../../../contract/rest/task-query.ts";
import { previewSchedule, upcomingTicks } from "../../../contract/routes/schedules/calendar.ts";
import {
  backfillSchedule,
  editSchedule,
  getSchedule,
  listSchedules,
  removeSchedule,
  runSchedule,
  setSchedule,
} from "../../../contract/routes/schedules/schedules.ts";
import type { Person } from "../../../core/access/owner.ts";
import { BlanketError } from "../../../core/errors.ts";
import { actorOf, withAuthor } from "../../../core/rights/file-rights.ts";
import { isAdmin } from "../../../core/rights/privacy.ts";
import { loginOf } from "../../../core/rights/rights.ts";
import type { ScheduleSettings } from "../../../core/schedule/change.ts";
import { toEditableTask } from "../../../core/schedule/cron-wrapper.ts";
import { type ScheduleView, toDefinitionView } from "../../../core/schedule/view.ts";
import { type FileAuthor, type FileReference } from "../../../core/spec/file-reference.ts";
import type { ScheduleControl } from "../../../ports/control/schedules.ts";
import type { SubmitControl } from "../../../ports/control/submit.ts";
import { readJsonBody } from "../body.ts";
import { submitterOf } from "../callers.ts";
import { revisionsOf } from "../incoming/preconditions.ts";
import { controlFor } from "../incoming/restriction.ts";
import { serve, type RouteDeps } from "../serve.ts";
import { allUploads } from "./blobs.ts";

type Deps = RouteDeps<ScheduleControl & Pick<SubmitControl, "findUploads">>;

const example = '{"when": "30 2 * * *", "task": {"type": "backup"}}';

export function serveSchedules(app: FastifyInstance, { control }: Deps): void {
  serve(app, listSchedules, async (request) => {
    const all = await controlFor(request, control).schedules(parseOwners(request.query));
    return needsWrappers(request) ? all : all.map(editable);
  });
  serve(app, getSchedule, (request) =>
    controlFor(request, control).schedule(request.params.name).then(editable),
  );
  serve(app, setSchedule, async (request, reply) => {
    const name = checkScheduleName(request.params.name);
    const { person, rest: fields } = splitPerson(readJsonBody(request, example));
    const { author, rest } = splitAuthor(fields);
    const forPerson = onBehalfOf(request, person) ?? onBehalfOfAuthor(request, author);
    const api = forPerson ? control : controlFor(request, control);
    const { settings, warnings } = await settingsOf(control, request, rest);
    const { schedule, ...saved } = await api.setSchedule(
      name,
      { ...authoredBy(person, author, settings), ...forPerson },
      submitterOf(request),
      request.query,
    );
    return reply
      .code(saved.result === "created" ? 201 : 200)
      .send({ ...editable(schedule), ...saved, warnings: [...warnings, ...saved.warnings] });
  });
  serve(app, editSchedule, async (request) => {
    let warnings: readonly string[] = [];
    const patch = withNotifyInTask(readJsonBody(request, '{"paused": true}'));
    const { schedule, ...saved } = await controlFor(request, control).editSchedule(
      request.params.name,
      async (before) => {
        const patched = patchSchedule(toDefinitionView(before), patch);
        const { sealed, rest } = splitSealed(patched, patch, before.task.files);
        const parsed = await settingsOf(control, request, rest, sealed);
        warnings = parsed.warnings;
        return parsed.settings;
      },
      submitterOf(request),
      revisionsOf(request),
    );
    return { ...editable(schedule), ...saved, warnings: [...warnings, ...saved.warnings] };
  });
  serve(app, removeSchedule, (request) =>
    controlFor(request, control).removeSchedule(request.params.name).then(editable),
  );
  serve(app, runSchedule, async (request, reply) =>
    reply
      .code(201)
      .send(
        await controlFor(request, control).runSchedule(request.params.name, submitterOf(request)),
      ),
  );
  serve(app, backfillSchedule, (request) => {
    const { params, query, body } = request;
    const by = submitterOf(request);
    return controlFor(request, control).backfillSchedule(
      params.name,
      parseBackfill(body),
      query.dryRun,
      by,
    );
  });
  serve(app, previewSchedule, (request) => control.previewSchedule(parsePreview(request.query)));
  serve(app, upcomingTicks, (request) => control.upcomingTicks(parseUpcoming(request.query)));
}

async function settingsOf(
  control: Deps["control"],
  request: FastifyRequest,
  body: unknown,
  sealed: readonly FileReference[] = [],
): Promise<{ readonly settings: ScheduleSettings; readonly warnings: readonly string[] }> {
  const { definition, task, warnings = [], ...paused } = parseSchedule(body);
  const uploads = await allUploads(
    controlFor(request, control),
    (body as { readonly task: unknown }).task,
  );
  const files = [...uploads, ...sealed];
  const settings = { definition: { ...definition, task: { ...task, files } }, ...paused };
  return { settings, warnings };
}

/**
 * Whether the caller is the client of 0.5.0, which has this `accept` and does not name itself. Its
 * `schedule import` reads a job's input and user from the wrapper, and would otherwise delete them.
 */
function needsWrappers({ headers }: FastifyRequest): boolean {
  const isNamed = headers["user-agent"]?.startsWith("blanket/") === true;
  return headers.accept === "application/json, text/event-stream, */*" && !isNamed;
}

function editable(schedule: ScheduleView): ScheduleView {
  return { ...schedule, task: toEditableTask(schedule.task) };
}

/** An imported schedule gets the limits of its person's login. @throws SCOPE_EXCEEDED */
function onBehalfOf(
  { actor }: FastifyRequest,
  person: Person,
): Omit<ScheduleSettings, "definition"> | undefined {
  const { account } = person;
  if (account === undefined) return undefined;
  if (isAdmin(actor)) return { person, owner: account, rights: loginOf(account).rights };
  const message = "only an admin can set the account of a schedule; leave out account.";
  throw new BlanketError("SCOPE_EXCEEDED", message, { field: "account" });
}

/** A file that had no account must not run as the admin who imports it. @throws SCOPE_EXCEEDED */
function onBehalfOfAuthor(
  { actor }: FastifyRequest,
  author: FileAuthor | undefined,
): Omit<ScheduleSettings, "definition"> | undefined {
  if (author === undefined) return undefined;
  if (!isAdmin(actor)) {
    const message = "only an admin can set the author of a file; leave out fileAuthor.";
    throw new BlanketError("SCOPE_EXCEEDED", message, { field: "fileAuthor" });
  }
  const { owner, ...limits } = actorOf(author);
  // An export does not say whether the author's token had `own`.
  const limited = { name: "local", ...limits, own: true } as const;
  return { person: {}, owner, rights: author.isAdmin ? actor.rights : limited };
}

/** An imported file has the rights of its author, and not those of the admin who imports it. */
function authoredBy(
  { account }: Person,
  author: FileAuthor | undefined,
  settings: ScheduleSettings,
): ScheduleSettings {
  const login = account === undefined ? undefined : loginOf(account);
  const actor = author ? actorOf(author) : login;
  if (actor === undefined) return settings;
  const task = withAuthor(actor, settings.definition.task);
  return { ...settings, definition: { ...settings.definition, task } };
}
