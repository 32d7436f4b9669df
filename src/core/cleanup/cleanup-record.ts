import { personImagesFeature, submittedFilesFeature } from "../features.ts";
import { contextOf } from "../group/member-records.ts";
import { type Hash, shortIdDigits, type TaskId, taskIdOf } from "../ids.ts";
import { limits } from "../limits.ts";
import { firstRecord, type TaskRecord } from "../record/record.ts";
import type { CleanupOrder } from "../register/value.ts";
import { withRightsOf } from "../rights/rights.ts";
import { checkpointFiles } from "../spec/checkpoint.ts";
import { runsPersonImage } from "../spec/kinds.ts";
import { featuresOfFiles, noRetry, type TaskSpec, withRequirements } from "../spec/spec.ts";
import { authorOf, isSubmittedType } from "../spec/submitted-file.ts";
import { featuresOfFields, fieldsWhere, pickUserFields } from "../spec/user-fields.ts";
import type { Environment } from "../task-type/environment.ts";
import { memberVariables } from "../task-type/run-variables.ts";
import { outcomeState } from "../task/state.ts";

/** Leaves room for the rest of the cleanup's name. */
const nameCharactersMax = 20;
const priorityMax = 1_000_000;

export function cleanupId(hash: Hash, { origin, boot, seq }: CleanupOrder): TaskId {
  return taskIdOf(hash, { kind: "origin", origin, boot, seq });
}

/**
 * The first record of a cleanup. Every node computes the same one, because the task's spec cannot
 * change while its value has the order.
 */
export function cleanupRecord(hash: Hash, task: TaskRecord, order: CleanupOrder): TaskRecord {
  const { origin, boot, seq, createdAt, voters, node: fast } = order;
  const id = cleanupId(hash, order);
  const spec = cleanupSpec(task, order);
  return firstRecord(hash, { id, origin, boot, seq, createdAt, spec, voters, fast });
}

/** A cleanup runs where its task ran, but gets no retries, messages, outputs or limits. */
const inheritedFields = fieldsWhere({
  name: false,
  labels: true,
  priority: false,
  notBefore: false,
  expires: false,
  timeoutMs: false,
  onLost: false,
  retries: false,
  cwd: true,
  stdin: false,
  tty: false,
  interactive: false,
  here: false,
  ports: false,
  notify: false,
  outputs: false,
  killGraceMs: false,
  checkpointPaths: false,
  data: false,
  resources: false,
  oomPolicy: false,
  gpuMemory: false,
  gpuModel: false,
  preemptible: false,
  pool: false,
  driver: true,
  image: true,
  driverOptions: true,
});

function cleanupSpec(task: TaskRecord, order: CleanupOrder): TaskSpec {
  const { spec } = task.decided;
  const { type, environment, tags, submittedBy, step, retention } = spec;
  const files = [...spec.files, ...checkpointFiles(order.checkpoint)];
  const cleanup: TaskSpec = {
    type,
    environment,
    tags,
    submittedBy,
    ...(step !== undefined && { step }),
    ...(retention && { retention }),
    ...pickUserFields(spec, inheritedFields),
    name: nameOf(task, order.attempt),
    // Ahead of the tasks that were submitted with its own, because that one waits for it.
    priority: Math.min(spec.priority + 1, authorOf(spec).maxPriority ?? priorityMax),
    // A rerun would start it twice.
    onLost: spec.onLost === "hold" ? "hold" : "skip",
    retry: noRetry,
    files,
    inherited: { ...spec.inherited, ...placeOf(spec), ...outcomeVariables(task.id, order) },
    cleanupOf: { id: task.id, createdAt: task.createdAt, attempt: order.attempt, node: order.node },
  };
  const features = ["cleanup", ...featuresOfFiles(files), ...featuresOfFields(cleanup)];
  if (isSubmittedType(type)) features.push(submittedFilesFeature);
  if (runsPersonImage(spec)) features.push(personImagesFeature);
  return withRightsOf(spec, withRequirements(cleanup, features));
}

function nameOf({ id, decided: { spec } }: TaskRecord, attempt: number): string {
  const characters = Array.from(spec.name ?? spec.member?.step ?? spec.type);
  const start = characters.slice(0, nameCharactersMax).join("");
  const name = characters.length > nameCharactersMax ? `${start}…` : start;
  const { member } = spec;
  const place = member?.gang
    ? `rank ${member.index} of ${member.group.slice(0, shortIdDigits)}, try ${member.gang.number}`
    : `${id.slice(0, shortIdDigits)}, attempt ${attempt}`;
  return `cleanup of ${name} (${place})`;
}

/** The variables that the task has from its schedule or its group. */
function placeOf(spec: TaskSpec): Environment {
  const { member } = spec;
  return {
    ...contextOf(spec),
    ...(member && memberVariables(spec)),
  };
}

function outcomeVariables(id: TaskId, order: CleanupOrder): Environment {
  const { kind, exitCode = "", signal = "", reason = "" } = order.outcome;
  return {
    BLANKET_OUTCOME: outcomeState(kind),
    BLANKET_EXIT_CODE: String(exitCode),
    BLANKET_SIGNAL: signal,
    BLANKET_REASON: reason.replaceAll("\0", ""),
    BLANKET_FAILED_TASK_ID: id,
    BLANKET_FAILED_ATTEMPT: String(order.attempt),
    BLANKET_FAILED_NODE: order.nodeName,
    ...(order.checkpoint && { BLANKET_CHECKPOINT: order.checkpoint.text }),
  };
}

/** How much longer other nodes leave a cleanup to the node of the failed attempt. */
export function reservedForMs({ createdAt, retryOf }: TaskRecord, time: number): number {
  const leftMs = createdAt + limits.cleanupReservedMs - time;
  // A longer time comes from a clock that has been corrected since.
  return retryOf !== undefined || leftMs > 2 * limits.cleanupReservedMs ? 0 : Math.max(leftMs, 0);
}
