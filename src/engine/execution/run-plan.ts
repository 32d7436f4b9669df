import { rfc3339 } from "../../core/rfc3339.ts";
import { argvOf, withStdinAndCwd } from "../../core/task-type/argv.ts";
import { checkSubmission, typeEnvironment } from "../../core/task-type/environment.ts";
import type { TaskType } from "../../core/task-type/task-type.ts";
import { renderTemplate } from "../../core/task-type/template.ts";
import type { TypeEntry } from "../../core/task-type/type-entry.ts";
import { firstKnownAttempt } from "../../core/task/attempts.ts";
import type { TaskRecord } from "../../core/task/record.ts";
import type { FileReference } from "../../core/task/spec.ts";
import type { DirectoryPlan } from "../../ports/files.ts";
import type { RunRequest } from "../../ports/runner.ts";
import type { Secrets } from "../access/secrets.ts";
import { taskCredential } from "../access/task-credential.ts";
import type { ServedAt, EnginePorts, EngineOptions } from "../base/ports.ts";
import type { Session } from "../base/session.ts";

interface RunPlanDeps {
  readonly ports: EnginePorts;
  readonly options: EngineOptions;
  readonly session: Session;
  readonly secrets: Secrets;
}

/** Everything that is needed to start an attempt, or the reason why it cannot start. */
export type RunPlan =
  | {
      readonly kind: "ready";
      readonly request: RunRequest;
      readonly directory: DirectoryPlan;
      readonly typeEnvironment: Readonly<Record<string, string>>;
    }
  | { readonly kind: "impossible"; readonly reason: string };

/**
 * Builds the command, its environment and its limits from the current task type, which may have
 * been edited since the task was submitted.
 */
export function planRun(
  deps: RunPlanDeps,
  served: ServedAt,
  run: {
    readonly record: TaskRecord;
    readonly attempt: number;
    readonly entry: TypeEntry;
    readonly type: TaskType;
    /** An external worker runs the command, possibly on another machine. */
    readonly isExternal: boolean;
  },
): RunPlan {
  const { ports, options } = deps;
  const { record, attempt, type } = run;
  const { spec } = record.decided;
  const problems = checkSubmission(type, spec.environment);
  const first = problems[0];
  if (first !== undefined) {
    return { kind: "impossible", reason: `its task type was changed: ${first.message}` };
  }
  const added = typeEnvironment(type, spec.environment);
  const merged = { ...added, ...spec.environment };
  const directory = ports.files.directoryOf(record.id);
  return {
    kind: "ready",
    typeEnvironment: added,
    directory: {
      id: record.id,
      attempt,
      files: withIncludes(spec.files, run.entry.includes),
      ...(spec.cwd === undefined || run.isExternal ? {} : { cwd: spec.cwd }),
      isForKeeper: !run.isExternal,
      include: run.entry.includes === undefined ? type.filesToInclude : [],
      includeFrom: run.entry.configFile.slice(0, run.entry.configFile.lastIndexOf("/")),
      unstarted: unstartedBefore(record, attempt),
    },
    request: {
      id: record.id,
      attempt,
      argv: withStdinAndCwd(argvOf(type.executor, renderTemplate(type.command, merged)), spec),
      environment: {
        ...options.baseEnvironment,
        ...merged,
        ...deps.secrets.environmentOf(type.secrets),
        BLANKET_TASK_ID: record.id,
        BLANKET_ATTEMPT: String(attempt),
        BLANKET_NODE: options.name,
        BLANKET_URL: served.url,
        BLANKET_TASK_TOKEN: taskCredential(deps, record.id, attempt),
        BLANKET_PROGRESS_FILE: `${directory}/blanket.progress`,
        ...(record.checkpoint && { BLANKET_CHECKPOINT: record.checkpoint.text }),
        ...(spec.schedule && {
          BLANKET_SCHEDULE: spec.schedule.name,
          BLANKET_SCHEDULED_AT: rfc3339(spec.schedule.at).replace(".000Z", "Z"),
        }),
        BLANKET_APP_TASK_ID: record.id,
        BLANKET_APP_RESULTS_DIRECTORY: options.resultsDirectory,
        BLANKET_APP_TASK_RESULTS_DIRECTORY: directory,
        BLANKET_APP_WORKER_PID: String(options.daemonPid),
        BLANKET_APP_SERVER_PORT: String(served.port),
      },
      ...(type.secrets.length === 0 ? {} : { masked: type.secrets }),
      directory,
      timeoutMs: spec.timeoutMs ?? type.timeoutMs,
      killGraceMs: type.killGraceMs,
    },
  };
}

/** An upload overrides an included file with the same path. */
function withIncludes(
  uploads: readonly FileReference[],
  includes: readonly FileReference[] = [],
): readonly FileReference[] {
  const isKept = ({ path, unpack }: FileReference): boolean =>
    unpack === true || uploads.every((upload) => upload.path !== path);
  return [...includes.filter(isKept), ...uploads];
}

function unstartedBefore({ started }: TaskRecord, attempt: number): readonly number[] {
  const first = firstKnownAttempt(started);
  const earlier = Array.from({ length: attempt - 1 }, (_, index) => index + 1);
  return earlier.filter((each) => each >= first && started[each] === undefined);
}
