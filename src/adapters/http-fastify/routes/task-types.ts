import { text } from "node:stream/consumers";

import type { FastifyInstance, FastifyRequest } from "fastify";

import {
  hasOwnCommand,
  scheduleFile,
  submittedScheduleFile,
} from "../../../config/task-type/schedule-file.ts";
import { parseTypeBody } from "../../../config/task-type/type-body.ts";
import {
  applyTaskType,
  exportDefinitions,
  exportDefinitionUpload,
  findTaskType,
  getScheduleFile,
  listTaskTypes,
  removeTaskType,
} from "../../../contract/routes/task-types.ts";
import { invalid } from "../../../contract/schema/text-checks.ts";
import { BlanketError } from "../../../core/errors.ts";
import type { Definitions, ScheduleFile } from "../../../core/named/applied-type.ts";
import { pluginTypePrefix } from "../../../core/plugin/plugin.ts";
import { isAdmin } from "../../../core/rights/privacy.ts";
import { hasTimes } from "../../../core/spec/file-reference.ts";
import { isSubmittedType, submittedFilePath } from "../../../core/spec/submitted-file.ts";
import { isTypeName, typeNameAdvice } from "../../../core/spec/type-name.ts";
import { maskTypeDocument } from "../../../core/task-type/mask.ts";
import type { PoolControl } from "../../../ports/control/pools.ts";
import type { ScheduleControl } from "../../../ports/control/schedules.ts";
import type { SubmitControl } from "../../../ports/control/submit.ts";
import type { ApplyControl, ClusterType, TypeControl } from "../../../ports/control/task-types.ts";
import { decodeBody } from "../body.ts";
import { submitterOf } from "../callers.ts";
import { sendFile } from "../file-answer.ts";
import { revisionsOf } from "../incoming/preconditions.ts";
import { controlFor } from "../incoming/restriction.ts";
import { serve, type RouteDeps } from "../serve.ts";
import { allUploads } from "./blobs.ts";

type Deps = RouteDeps<
  TypeControl &
    ApplyControl &
    Pick<SubmitControl, "findUploads"> &
    Pick<PoolControl, "pausedTypes"> &
    Pick<ScheduleControl, "schedule">
>;

export function serveTaskTypes(app: FastifyInstance, { control }: Deps): void {
  serve(app, listTaskTypes, async (request) =>
    typeViews(await controlFor(request, control).types(), control),
  );
  serve(app, findTaskType, async (request) =>
    answerOf(await controlFor(request, control).type(request.params.name), namesOf(control)),
  );
  serve(app, applyTaskType, async (request, reply) => {
    const { name } = request.params;
    if (!isTypeName(name)) {
      const shown = JSON.stringify(name.slice(0, 80));
      throw invalid("name", `${shown} is not a valid task type name; ${typeNameAdvice}.`);
    }
    const { toml, uploads } = parseTypeBody(textOf(request));
    const includes = uploads === undefined ? undefined : await allUploads(control, { uploads });
    if (hasTimes(includes ?? []))
      throw invalid(
        "uploads",
        "the files of a task type have no times; leave out modifiedAt and times.",
      );
    const { dryRun: isDryRun, schedules: withSchedules, moving } = request.query;
    const update = { name, toml, includes, isDryRun, withSchedules, moving: moving?.split(",") };
    const mustBeNew = request.headers["if-none-match"]?.trim() === "*";
    const condition = { revisions: revisionsOf(request), mustBeNew };
    const applied = await controlFor(request, control).applyType(
      { ...update, ...condition, adopts: request.query.adopt, source: sourceOf(request.query) },
      submitterOf(request),
    );
    return reply.code(applied.result === "created" && !isDryRun ? 201 : 200).send(applied);
  });
  serve(app, removeTaskType, ({ params, query }) =>
    control.removeType(params.name, query.dryRun, sourceOf(query)),
  );
  serve(app, exportDefinitions, () => control.definitions());
  serve(app, getScheduleFile, (request) => fileOfSchedule(control, request, request.params.name));
  serve(app, exportDefinitionUpload, async (request, reply) => {
    const { sha256 } = request.params;
    const hasUpload = ({ task }: Exported) => task.uploads?.some((one) => one.sha256 === sha256);
    if (!isAdmin(request.actor) && !ownSchedules(control, request).some(hasUpload))
      throw notOwn("this upload");
    return sendFile(reply, { node: await control.definitionUpload(sha256), path: `${sha256}.bin` });
  });
}

type Exported = Definitions["schedules"][number];

/** Only an account proves who an owner is. Without one, the file would reveal hidden values. */
function ownSchedules(control: Deps["control"], { actor: { account } }: FastifyRequest) {
  const { schedules } = control.definitions();
  return schedules.filter((one) => account !== undefined && one.account === account);
}

function notOwn(what: string): BlanketError {
  const message = `${what} has unmasked values, so it needs the scope admin, or the account that the schedule runs as.`;
  return new BlanketError("SCOPE_EXCEEDED", message, { scope: "admin" });
}

async function fileOfSchedule(
  control: Deps["control"],
  request: FastifyRequest,
  reference: string,
): Promise<ScheduleFile> {
  const { name } = await control.schedule(reference);
  const cluster = { entries: await control.types(), ...control.definitions() };
  const readsAll = isAdmin(request.actor);
  const readable = readsAll ? cluster.schedules : ownSchedules(control, request);
  const schedule = readable.find((one) => one.name === name);
  if (schedule === undefined && !readsAll) throw notOwn(`the file of ${name}`);
  if (schedule === undefined) return scheduleFile(name, cluster);
  const { type, uploads = [] } = schedule.task;
  const file = isSubmittedType(type) && uploads.find(({ path }) => path === submittedFilePath);
  if (file) {
    const content = await control.definitionUpload(file.sha256);
    return submittedScheduleFile(schedule, await text(content.read()));
  }
  if (readsAll || hasOwnCommand(schedule, cluster)) return scheduleFile(name, cluster);
  const message = `${name} runs the stored type ${type}, whose unmasked file needs the scope admin; see \`blanket ls types\`.`;
  throw new BlanketError("SCOPE_EXCEEDED", message, { scope: "admin" });
}

function sourceOf({ source }: { readonly source?: string }): string | undefined {
  if (source === undefined || isTypeName(source)) return source;
  const shown = JSON.stringify(source.slice(0, 80));
  throw invalid("source", `${shown} is not a valid name for a source; ${typeNameAdvice}.`);
}

function textOf(request: FastifyRequest): string {
  if (!request.isMultipart())
    return request.body instanceof Uint8Array ? decodeBody(request.body) : "";
  const message =
    "this route does not accept multipart bodies; send the file with --data-binary @FILE.";
  throw new BlanketError("BODY_MALFORMED", message);
}

export function typeViews(types: readonly ClusterType[], control: Deps["control"]) {
  const names = namesOf(control);
  return types.map((type) => answerOf(type, names));
}

function namesOf(control: Deps["control"]) {
  return { applied: control.appliedTypes(), paused: control.pausedTypes() };
}

/** The file's keys come first, so that they cannot override the metadata. */
function answerOf(
  { document, name, configFile, digest, loadedAt, ...view }: ClusterType,
  { applied, paused }: ReturnType<typeof namesOf>,
) {
  return {
    ...maskTypeDocument(document ?? {}),
    name,
    source: view.source ?? (configFile.startsWith(pluginTypePrefix) ? "plugin" : "file"),
    overridesCluster: view.source === undefined && applied.includes(name),
    paused: paused.includes(name),
    configFile,
    versionHash: digest,
    loadedTs: Math.floor(loadedAt / 1_000),
    valid: view.problems.length === 0,
    problems: view.problems,
    nodes: view.nodes,
    ...(view.isShipped && { shipped: true }),
    ...(view.clashes && { clashes: view.clashes }),
  } as const;
}
