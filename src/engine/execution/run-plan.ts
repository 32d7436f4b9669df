import { isAllocationJob } from "../../core/allocation/allocation.ts";
import type { DataLink } from "../../core/data/task-data.ts";
import { personRefusal, rootRefusal } from "../../core/driver/accounts.ts";
import { isInContainer, optionsFor, tableOf } from "../../core/driver/choice.ts";
import { crontabDriverName } from "../../core/driver/names.ts";
import {
  defaultJobVariables,
  jobVariables,
  nodeFileCode,
} from "../../core/job-script/variables.ts";
import { createdPath } from "../../core/output/creates.ts";
import { resultFileName } from "../../core/output/result.ts";
import { firstKnownAttempt } from "../../core/record/attempts.ts";
import { type TaskRecord, startingFiles } from "../../core/record/record.ts";
import { cpuVariables, threadVariables } from "../../core/resources/cpu-variables.ts";
import { type Reservation, runLimits } from "../../core/resources/ledger.ts";
import { oomPolicyOf } from "../../core/resources/oom-policy.ts";
import { portVariables } from "../../core/resources/ports.ts";
import { asCallersChoice, keyRefusal, pluginRefusal } from "../../core/rights/file-rights.ts";
import { startsWithWrapper } from "../../core/schedule/cron-wrapper.ts";
import { scheduleVariables } from "../../core/schedule/runs.ts";
import { batchVariables, itemsArrayCode } from "../../core/spec/batch.ts";
import { checkpointFiles } from "../../core/spec/checkpoint.ts";
import { dataVariable } from "../../core/spec/data-use.ts";
import type { FileReference } from "../../core/spec/file-reference.ts";
import { isGangMember, isPack } from "../../core/spec/kinds.ts";
import { isSensor, type TaskSpec } from "../../core/spec/spec.ts";
import {
  isSubmittedType,
  authorOf,
  withoutFileParts,
  includesOf,
} from "../../core/spec/submitted-file.ts";
import { boundedTimeout } from "../../core/spec/timeout-max.ts";
import { defaultSize } from "../../core/stream/request.ts";
import {
  type ShellPlaces,
  shellVariables,
  unsetVariables,
} from "../../core/stream/shell-variables.ts";
import { argvOf, withStdinAndCwd } from "../../core/task-type/argv.ts";
import type { Environment } from "../../core/task-type/environment.ts";
import { posixShellOf } from "../../core/task-type/executor.ts";
import { checkRunVariables, runVariables, typeToRun } from "../../core/task-type/run-variables.ts";
import {
  interpreterOf,
  obeysShebang,
  scriptOf,
  withInterpreter,
  withStrictShell,
} from "../../core/task-type/shebang.ts";
import { type Script, withChecks } from "../../core/task-type/shell-checks.ts";
import type { TaskType } from "../../core/task-type/task-type.ts";
import { renderTemplate } from "../../core/task-type/template.ts";
import type { TypeEntry } from "../../core/task-type/type-entry.ts";
import { requiredDirectory, takesFunctions } from "../../core/task/sealed-environment.ts";
import type { DirectoryPlan } from "../../ports/directory-plan.ts";
import type { DriverInput, DriverRequest, DriverTraits } from "../../ports/driver.ts";
import type { Secrets } from "../access/secrets.ts";
import {
  submitterVariables,
  taskCredential,
  type TaskCredentialDeps,
} from "../access/task-credential.ts";
import type { ServedAt, EnginePorts, EngineOptions } from "../base/ports.ts";
import type { Session } from "../base/session.ts";
import { planGpus } from "./gpu-variables.ts";
import { inheritedBy } from "./person.ts";
import { dataLinksOf, dataPathsOf, linksFor } from "./task-data.ts";

interface RunPlanDeps extends TaskCredentialDeps {
  readonly ports: EnginePorts;
  readonly options: EngineOptions;
  readonly session: Session;
  readonly secrets: Secrets;
}

/** Everything that is needed to start an attempt, or the reason why it cannot start. */
export type RunPlan =
  | {
      readonly kind: "ready";
      readonly request: DriverRequest;
      readonly directory: DirectoryPlan;
      readonly type: TaskType;
      /** The variables that the node sets, whatever the task says. */
      readonly fixed: readonly string[];
      /** The task's GPU mask is only a default, which the caller of `run --here` may replace. */
      readonly hasDefaultMask: boolean;
      /** The directories that the variables name. They must exist before the start. */
      readonly places?: ShellPlaces;
      /** The variables that the command must not get from the node or from a client. */
      readonly unset?: readonly string[];
      readonly typeEnvironment: Readonly<Record<string, string>>;
      /** The attempt succeeds without running if this path exists. */
      readonly creates: string | undefined;
    }
  | { readonly kind: "impossible"; readonly reason: string };

export type ReadyPlan = Extract<RunPlan, { kind: "ready" }>;

interface PlannedRun {
  readonly record: TaskRecord;
  readonly attempt: number;
  readonly entry: TypeEntry;
  readonly type: TaskType;
  /** Why the task must not run this version of its type. */
  readonly refusal?: string | undefined;
  readonly traits: DriverTraits;
  readonly reserved: Reservation | undefined;
  /** The only cards to show to a task that neither declares resources nor chooses GPUs. */
  readonly spareGpus?: readonly string[] | undefined;
  readonly places?: ShellPlaces | undefined;
}

/**
 * Builds the command, its environment and its limits from the task type. Unless the task is a step,
 * that may have been edited since the task was submitted.
 */
export function planRun(deps: RunPlanDeps, served: ServedAt, run: PlannedRun): RunPlan {
  const { spec } = run.record.decided;
  const type = typeToRun(run.type, spec);
  if (type === undefined || type.steps !== undefined) {
    return { kind: "impossible", reason: whyNoCommand(spec) };
  }
  const refusal =
    run.refusal ?? whyFileRefused(run, type) ?? whyDriverRefuses(deps.options, run, type);
  if (refusal !== undefined) return { kind: "impossible", reason: refusal };
  return planAllowedRun(deps, served, run, type);
}

function planAllowedRun(
  deps: RunPlanDeps,
  served: ServedAt,
  run: PlannedRun,
  type: TaskType,
): RunPlan {
  const { ports, options } = deps;
  const { record, attempt } = run;
  const { spec } = record.decided;
  const { argv, defaults, merged, problem } = planCommand(options, type, spec);
  // A pack lacks the variables of its items, which are checked one by one.
  if (problem !== undefined && !isPack(spec)) return { kind: "impossible", reason: problem };
  const creates =
    spec.creates === undefined || isRepeat(record) ? undefined : createdPath(spec.creates, merged);
  if (creates?.kind === "problem") return { kind: "impossible", reason: creates.reason };
  const directory = ports.files.directoryOf(record.id);
  const links = dataLinksOf(ports.data, spec);
  const fixed = {
    ...deps.secrets.environmentOf(type.secrets),
    ...portVariables(run.reserved?.ports),
    ...Object.fromEntries(links.map((link) => [dataVariable(link), link.target])),
    ...blanketVariables(deps, served, run, directory),
  };
  const { variables: forShells, ...apart } = planShells(options, run, merged);
  const { own, gpuNames, hasDefaultMask } = planGpus(deps, run, {
    ...forShells,
    ...jobVariables(spec, record.id, run.traits.usesDirectory ? directory : "."),
    ...merged,
    ...fixed,
  });
  const inherited = () => inheritedNames(options, spec, own);
  return {
    kind: "ready",
    type,
    fixed: [...Object.keys(fixed), ...gpuNames],
    hasDefaultMask,
    ...apart,
    typeEnvironment: defaults,
    creates: creates?.path,
    directory: planDirectory(options, run, type, links),
    request: {
      id: record.id,
      attempt,
      argv,
      environment: { ...weakVariables(options, spec), ...own },
      ...(type.secrets.length === 0 ? {} : { masked: type.secrets }),
      directory,
      ...dataPathsOf(links),
      timeoutMs: boundedTimeout(spec, spec.timeoutMs ?? type.timeoutMs),
      killGraceMs: spec.killGraceMs ?? type.killGraceMs,
      ...(run.traits.isLocal && runLimits(spec.resources, oomPolicyOf(spec))),
      ...(tableOf(spec.driver) && { input: driverInput(type, run, inherited()) }),
      ...ioOf(spec),
    },
  };
}

function whyFileRefused({ record, entry }: PlannedRun, type: TaskType): string | undefined {
  const { spec } = record.decided;
  if (!isSubmittedType(spec.type)) return undefined;
  return (keyRefusal(entry, authorOf(spec)) ?? pluginRefusal(type, spec))?.message;
}

/** An imported task, or one from before the node had `accounts`, was not checked at submission. */
function whyDriverRefuses(
  { hasAccounts }: EngineOptions,
  { record, traits }: PlannedRun,
  type: TaskType,
): string | undefined {
  const { spec } = record.decided;
  const [trusted, chosen] = asCallersChoice(type, spec);
  const refusal = personRefusal(chosen) ?? (hasAccounts ? rootRefusal(trusted, chosen) : undefined);
  if (refusal !== undefined) return refusal.message;
  if (spec.account === undefined || traits.isLocal) return undefined;
  return `an external worker cannot run a task as ${spec.account}.`;
}

function planShells(
  { baseEnvironment }: EngineOptions,
  { places }: PlannedRun,
  given: Environment,
) {
  if (places === undefined) return { variables: {} };
  const variables = shellVariables(places, given, baseEnvironment);
  return { variables, places, unset: unsetVariables(places, given) };
}

/** After a failure, the path of `creates` may be what is left of the attempt that failed. */
function isRepeat({ retryOf, decided }: TaskRecord): boolean {
  return retryOf !== undefined || decided.value.ended !== undefined;
}

/** With a `problem`, `argv` is empty. */
export function planCommand({ strictEnvironment }: EngineOptions, type: TaskType, spec: TaskSpec) {
  const variables = runVariables(type, spec, strictEnvironment);
  const [first] = checkRunVariables(type, spec, variables);
  const merged = { ...variables.defaults, ...variables.given };
  const script = first ? undefined : scriptFor(type, spec, merged);
  return {
    argv: script
      ? withStdinAndCwd(
          argvOf(type.executor, nodeFileCode(spec) + script.command),
          spec,
          takesFunctions(spec),
        )
      : [],
    defaults: variables.defaults,
    merged: { ...merged, ...script?.variables },
    problem: first && `its variables do not fit the current task type: ${first.message}`,
  };
}

/** The variables that the type, the task and the caller of `run --here` may replace. */
export function weakVariables(options: EngineOptions, spec: TaskSpec): Environment {
  const ofNode = inheritedBy(options, spec);
  const defaults = { ...defaultVariables(spec), ...defaultJobVariables(spec) };
  return { ...defaults, ...ofNode, ...threadVariables(spec.resources, ofNode) };
}

/** The variables that describe only this machine, and that a container therefore lacks. */
function inheritedNames({ baseEnvironment }: EngineOptions, spec: TaskSpec, own: Environment) {
  const ofTask = { ...threadVariables(spec.resources, baseEnvironment), ...own };
  return Object.keys(baseEnvironment).filter((name) => !Object.hasOwn(ofTask, name));
}

/** Python would lose its buffered output when it is stopped. A pager would wait for a key. */
function defaultVariables({ tty, interactive }: TaskSpec): DriverRequest["environment"] {
  return {
    PYTHONUNBUFFERED: "1",
    ...(tty && { TERM: "xterm-256color", ...(!interactive && { PAGER: "cat" }) }),
  };
}

function ioOf({ tty, interactive }: TaskSpec): Pick<DriverRequest, "io"> {
  if (!tty && !interactive) return {};
  return {
    io: { ...(tty && { terminal: defaultSize }), ...(interactive && { isInteractive: true }) },
  };
}

function scriptFor(type: TaskType, spec: TaskSpec, variables: Environment): Script {
  const isStrict = type.isStrictShell === true && posixShellOf(type.executor) === "bash";
  const plain = renderTemplate(type.command, variables);
  const text = scriptOf(plain, variables);
  const hasInterpreter = obeysShebang(type) && interpreterOf(text) !== undefined;
  if (hasInterpreter) return { command: withInterpreter(plain, text, isStrict), variables: {} };
  // An imported job runs as under cron.
  const isCron = spec.driver === crontabDriverName || startsWithWrapper(text);
  const script =
    type.executor === "bash" && !isCron
      ? withChecks(plain, variables, type.isStrictShell !== undefined)
      : { command: plain, variables: {} };
  const items = posixShellOf(type.executor) === "bash" ? itemsArrayCode(text) : "";
  return { ...script, command: items + withStrictShell(script.command, isStrict) };
}

function blanketVariables(
  deps: RunPlanDeps,
  served: ServedAt,
  run: PlannedRun,
  directory: string,
): DriverRequest["environment"] {
  const { options } = deps;
  const { record, attempt } = run;
  return {
    BLANKET_TASK_ID: record.id,
    BLANKET_ATTEMPT: String(attempt),
    BLANKET_NODE: options.name,
    BLANKET_URL: served.url,
    BLANKET_TASK_TOKEN: taskCredential(deps, record.id, attempt),
    // A container or a job elsewhere gets only the weak token, because its variables are stored.
    ...(run.traits.isLocal &&
      tableOf(record.decided.spec.driver) === undefined &&
      submitterVariables(deps, record, attempt)),
    BLANKET_PROGRESS_FILE: `${directory}/blanket.progress`,
    // An external worker has its own directory, and uploads the file from there.
    BLANKET_OUTPUT: run.traits.usesDirectory ? `${directory}/${resultFileName}` : resultFileName,
    ...(record.checkpoint && { BLANKET_CHECKPOINT: record.checkpoint.text }),
    ...batchVariables(record.decided.spec, run.traits.usesDirectory ? directory : "."),
    ...cpuVariables(record.decided.spec.resources),
    ...failedDirectory(deps, run),
    ...scheduleVariables(record.decided.spec),
    BLANKET_APP_TASK_ID: record.id,
    BLANKET_APP_RESULTS_DIRECTORY: options.resultsDirectory,
    BLANKET_APP_TASK_RESULTS_DIRECTORY: directory,
    BLANKET_APP_WORKER_PID: String(options.daemonPid),
    BLANKET_APP_SERVER_PORT: String(served.port),
  };
}

function driverInput(type: TaskType, run: PlannedRun, inherited: readonly string[]): DriverInput {
  const { spec } = run.record.decided;
  const { name, cwd, resources = {} } = spec;
  return {
    type: spec.type,
    ...(name !== undefined && { name }),
    options: optionsFor(type, spec),
    resources,
    inherited,
    ...(cwd !== undefined && { cwd }),
    ...(run.reserved?.ports && { ports: Object.values(run.reserved.ports) }),
    ...(isGangMember(spec) && { isRank: true }),
    ...(type.requiresBash && { requiresBash: true }),
    ...(isAllocationJob(spec) && { startsNode: true }),
  };
}

/** A manual retry of a cleanup gets none, because a later attempt may be using that path. */
function failedDirectory({ ports, options }: RunPlanDeps, { record, traits }: PlannedRun) {
  const { cleanupOf } = record.decided.spec;
  const isHere = cleanupOf?.node === options.nodeId && traits.isLocal && !record.retryOf;
  return isHere ? { BLANKET_FAILED_DIRECTORY: ports.files.directoryOf(cleanupOf.id) } : {};
}

function whyNoCommand({ type, step, cleanupOf, typeVersion }: TaskSpec): string {
  if (isSubmittedType(type)) return `no node has its command from ${type}; submit the file again.`;
  if (typeVersion !== undefined)
    return `this node does not have the version of ${type} that the run started with; retry the run.`;
  if (cleanupOf !== undefined) return `its task type ${type} no longer has a cleanup command.`;
  return step === undefined
    ? `its task type ${type} has become a workflow; submit the task again.`
    : `the workflow ${type} no longer has a step ${step} with its own command; restore the step and retry, or submit the workflow again.`;
}

function planDirectory(
  { hasAccounts }: EngineOptions,
  { record, attempt, entry, traits }: PlannedRun,
  type: TaskType,
  links: readonly DataLink[],
): DirectoryPlan {
  const { spec } = record.decided;
  const isHostPath = traits.usesDirectory && !isInContainer(spec);
  const files = withoutFileParts({ type: spec.type, files: startingFiles(record) });
  const includes = isSubmittedType(spec.type) ? includesOf(spec) : entry.includes;
  const uploads = files.filter(({ isEnvironment }) => !isEnvironment);
  // A start hook checks a required directory, and leaves the task to other nodes without it.
  // With accounts, root must not look: the command itself reports that it cannot enter.
  const checksCwd = isHostPath && !hasAccounts && requiredDirectory(spec) === undefined;
  return {
    id: record.id,
    attempt,
    files: spec.usesOnly ? uploads : withIncludes(uploads, includes),
    restored: checkpointFiles(record.checkpoint).map(({ sha256 }) => sha256),
    ...(spec.cwd !== undefined && checksCwd && { cwd: spec.cwd }),
    ...linksFor(spec, links),
    isForKeeper: traits.usesDirectory,
    include: entry.includes === undefined && !spec.usesOnly ? type.filesToInclude : [],
    includeFrom: entry.configFile.slice(0, entry.configFile.lastIndexOf("/")),
    ...(isSensor(spec.retry)
      ? { dropsPrevious: true }
      : { unstarted: unstartedBefore(record, attempt) }),
  };
}

/** An upload overrides an included file with the same path. */
function withIncludes(
  uploads: readonly FileReference[],
  includes: readonly FileReference[] = [],
): readonly FileReference[] {
  const isKept = ({ path, unpack }: FileReference): boolean =>
    unpack === true || uploads.every((upload) => upload.isList || upload.path !== path);
  return [...includes.filter(isKept), ...uploads];
}

function unstartedBefore({ started }: TaskRecord, attempt: number): readonly number[] {
  const first = firstKnownAttempt(started);
  const earlier = Array.from({ length: attempt - first }, (_, index) => first + index);
  return earlier.filter((each) => started[each] === undefined);
}
