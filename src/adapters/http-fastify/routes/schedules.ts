import type { FastifyInstance, FastifyRequest } from "fastify";

import {
  checkScheduleName,
  mergePatch,
  parseBackfill,
  parsePreview,
  parseSchedule,
  parseUpcoming,
  withNotifyInTask,
  splitPerson,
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
import { isAdmin } from "../../../core/access/privacy.ts";
import { loginOf } from "../../../core/access/rights.ts";
import { BlanketError } from "../../../core/errors.ts";
import type { ScheduleSettings } from "../../../core/schedule/change.ts";
import { toDefinitionView } from "../../../core/schedule/view.ts";
import type { ScheduleControl } from "../../../ports/control/schedules.ts";
import type { SubmitControl } from "../../../ports/control/submit.ts";
import { readJsonBody } from "../body.ts";
import { submitterOf } from "../callers.ts";
import { controlFor } from "../incoming/restriction.ts";
import { serve, type RouteDeps } from "../serve.ts";
import { allUploads } from "./blobs.ts";

type Deps = RouteDeps<ScheduleControl & Pick<SubmitControl, "findUploads">>;

const example = '{"when": "30 2 * * *", "task": {"type": "backup"}}';

export function serveSchedules(app: FastifyInstance, { control }: Deps): void {
  async function settingsOf(request: FastifyRequest, body: unknown): Promise<ScheduleSettings> {
    const { definition, task, ...paused } = parseSchedule(body);
    const files = await allUploads(
      controlFor(request, control),
      (body as { readonly task: unknown }).task,
    );
    return { definition: { ...definition, task: { ...task, files } }, ...paused };
  }

  serve(app, listSchedules, (request) =>
    controlFor(request, control).schedules(parseOwners(request.query)),
  );
  serve(app, getSchedule, (request) => controlFor(request, control).schedule(request.params.name));
  serve(app, setSchedule, async (request, reply) => {
    const name = checkScheduleName(request.params.name);
    const { person, rest } = splitPerson(readJsonBody(request, example));
    const forPerson = onBehalfOf(request, person);
    const api = forPerson ? control : controlFor(request, control);
    const { schedule, ...saved } = await api.setSchedule(
      name,
      { ...(await settingsOf(request, rest)), ...forPerson },
      submitterOf(request),
      request.query,
    );
    return reply.code(saved.result === "created" ? 201 : 200).send({ ...schedule, ...saved });
  });
  serve(app, editSchedule, async (request) => {
    const patch = withNotifyInTask(readJsonBody(request, '{"paused": true}'));
    const { schedule, ...saved } = await controlFor(request, control).editSchedule(
      request.params.name,
      (before) => settingsOf(request, mergePatch(toDefinitionView(before), patch)),
      submitterOf(request),
    );
    return { ...schedule, ...saved };
  });
  serve(app, removeSchedule, (request) =>
    controlFor(request, control).removeSchedule(request.params.name),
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
