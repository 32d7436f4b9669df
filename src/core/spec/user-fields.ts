import type { TaskDriver } from "../driver/choice.ts";
import {
  checkpointPathsFeature,
  dataFeature,
  gpuCardsFeature,
  gpuSharesFeature,
  killGraceFeature,
  oomPolicyFeature,
  preemptibleFeature,
  sharedPortsFeature,
  streamsFeature,
} from "../features.ts";
import type { GpuOptions } from "../resources/gpu-options.ts";
import type { OomPolicy } from "../resources/oom-policy.ts";
import { isSharedPort } from "../resources/ports.ts";
import {
  type Resources,
  sharesGpu,
  toResourcesView,
  withoutGpuShare,
} from "../resources/resources.ts";
import { rfc3339 } from "../rfc3339.ts";
import { type DataUse, dataUseText } from "./data-use.ts";
import { featuresOfRule, type NotifyRule, toNotifyView } from "./notify-rule.ts";

// The options that a user sets on a task. The spec, the submission, the edit and the view are all
// derived from this file. After you add one, the compiler names the other tables that need a row.

/** The policy for a claimed task whose outcome cannot be determined (docs/protocol.md). */
export type OnLost = "hold" | "rerun" | "skip";

/** The options as they are stored in a task's spec. Use only whole numbers. */
export interface UserFields extends TaskDriver, GpuOptions {
  /** For people. It need not be unique. */
  readonly name?: string;
  /** For finding tasks. Absent if there are none. */
  readonly labels?: Readonly<Record<string, string>>;
  /** Higher runs first. */
  readonly priority: number;
  /** The task is not claimed before this time, in unix milliseconds. */
  readonly notBefore?: number;
  /** The task is not claimed after this time, in unix milliseconds. */
  readonly expires?: number;
  /** Overrides the type's timeout; 0 means none. */
  readonly timeoutMs?: number;
  /** Overrides the type's time between SIGTERM and SIGKILL. */
  readonly killGraceMs?: number;
  readonly onLost: OnLost;
  /** Overrides the number of attempts in the type's retry policy. 0 is a single attempt. */
  readonly retries?: number;
  /** An absolute path on the node. The command runs there instead of in the task's directory. */
  readonly cwd?: string;
  /** The path of the uploaded file that the command reads as its standard input. */
  readonly stdin?: string;
  /** The command runs on a pseudo-terminal. In a spec, this and the next two are never false. */
  readonly tty?: boolean;
  /** The command starts once a client has attached, and reads its input from that. */
  readonly interactive?: boolean;
  /** The same, and it also gets that client's environment. */
  readonly here?: boolean;
  /** `NAME[=NUMBER][:shared]`. Replaces the type's. Absent if there are none. */
  readonly ports?: readonly string[];
  /** Replaces the type's rule. */
  readonly notify?: NotifyRule;
  /** Globs of the files that dependents receive. Replaces the type's. Absent if there are none. */
  readonly outputs?: readonly string[];
  /** Globs of the files that the next attempt gets. Replaces the type's. Never empty in a spec. */
  readonly checkpointPaths?: readonly string[];
  /** In a spec: the type's, with the submission's on top, each resolved. Never empty there. */
  readonly data?: readonly DataUse[];
  /** In a spec: the type's, with the submission's keys on top. Absent if there are none. */
  readonly resources?: Resources;
  /** Absent for the default of `oomPolicyOf`. */
  readonly oomPolicy?: OomPolicy;
  /** It may be stopped for an ordinary task, and start again. Never false in a spec. */
  readonly preemptible?: boolean;
  /** Joins a pool. Absent if the task's type puts it in one. */
  readonly pool?: string;
}

export type UserFieldName = keyof UserFields;

/** An edit of the options: an absent field is unchanged, and null clears an optional one. */
export type UserFieldChanges = {
  readonly [Name in UserFieldName]?:
    | Patch<Required<UserFields>[Name]>
    | (undefined extends UserFields[Name] ? null : never);
};

/** A map is edited entry by entry, as in JSON Merge Patch (RFC 7396). */
type Patch<T> = T extends NotifyRule | readonly unknown[]
  ? T
  : T extends object
    ? { readonly [Key in keyof T]: T[Key] | null }
    : T;

interface FieldRule {
  /**
   * In an array or a workflow run, the option describes the `group` itself, or each of its
   * `members`. An option for a `client` that attaches is only for single tasks.
   */
  readonly scope: "group" | "members" | "client";
  /** The feature that this option requires. Null if the previous release may ignore it. */
  readonly feature: string | null;
  /**
   * An absolute time. A manual retry drops it. It does not tell two submissions under one key
   * apart, because clients compute it anew from a delay each time.
   */
  readonly isTime?: true;
  /** False, 0 or an empty list only switches off the type's value, and is not stored in a spec. */
  readonly canBeOff?: true;
  /** An object that an edit replaces as a whole, unlike a map. */
  readonly isWhole?: true;
}

const rules: Readonly<Record<UserFieldName, FieldRule>> = {
  name: { scope: "group", feature: null },
  labels: { scope: "group", feature: null },
  priority: { scope: "members", feature: null },
  notBefore: { scope: "group", feature: null, isTime: true },
  expires: { scope: "group", feature: null, isTime: true },
  timeoutMs: { scope: "members", feature: null },
  killGraceMs: { scope: "members", feature: killGraceFeature },
  onLost: { scope: "members", feature: null },
  retries: { scope: "members", feature: null },
  cwd: { scope: "members", feature: "cwd" },
  stdin: { scope: "members", feature: "stdin" },
  tty: { scope: "members", feature: streamsFeature },
  interactive: { scope: "client", feature: streamsFeature },
  here: { scope: "client", feature: streamsFeature },
  ports: { scope: "members", feature: streamsFeature },
  notify: { scope: "group", feature: "notify", isWhole: true },
  outputs: { scope: "members", feature: "outputs" },
  checkpointPaths: { scope: "members", feature: checkpointPathsFeature, canBeOff: true },
  data: { scope: "members", feature: dataFeature, canBeOff: true },
  resources: { scope: "members", feature: "resources" },
  oomPolicy: { scope: "members", feature: oomPolicyFeature },
  gpuMemory: { scope: "members", feature: gpuCardsFeature, canBeOff: true },
  gpuModel: { scope: "members", feature: gpuCardsFeature, canBeOff: true },
  preemptible: { scope: "members", feature: preemptibleFeature, canBeOff: true },
  pool: { scope: "members", feature: "pool" },
  driver: { scope: "members", feature: "drivers" },
  image: { scope: "members", feature: "drivers" },
  driverOptions: { scope: "members", feature: "drivers" },
};

const names = Object.keys(rules) as readonly UserFieldName[];

export const groupFields = names.filter((name) => rules[name].scope === "group");
export const memberFields = names.filter((name) => rules[name].scope === "members");

/** The options that are true in `table`. Unlike a list, a table cannot omit a new option. */
export function fieldsWhere(
  table: Readonly<Record<UserFieldName, boolean>>,
): readonly UserFieldName[] {
  return names.filter((name) => table[name]);
}

/** The name of an option in requests and responses. */
export type RestFieldName = Exclude<UserFieldName, `${string}Ms`> | "timeout" | "killGrace";

/** The options as the REST API returns them. `inEffect` includes what the task's type says. */
export function userFieldsView(
  fields: UserFields & { readonly concurrency?: { readonly pool: string } },
  inEffect: { readonly timeoutMs: number; readonly retries: number },
) {
  return {
    name: fields.name ?? null,
    labels: fields.labels ?? {},
    priority: fields.priority,
    notBefore: fields.notBefore === undefined ? null : rfc3339(fields.notBefore),
    expires: fields.expires === undefined ? null : rfc3339(fields.expires),
    timeout: inEffect.timeoutMs / 1_000,
    onLost: fields.onLost,
    retries: inEffect.retries,
    cwd: fields.cwd ?? null,
    stdin: fields.stdin ?? null,
    notify: fields.notify === undefined ? null : toNotifyView(fields.notify),
    outputs: fields.outputs ?? [],
    data: dataView(fields),
    pool: fields.concurrency?.pool ?? null,
    driver: fields.driver ?? null,
    image: fields.image ?? null,
    driverOptions: fields.driverOptions ?? {},
    ...streamFieldsView(fields),
    ...stopFieldsView(fields),
    ...resourceFieldsView(fields),
  } satisfies Record<RestFieldName, unknown>;
}

function resourceFieldsView({
  resources,
  oomPolicy,
  gpuMemory,
  gpuModel,
  preemptible,
}: UserFields) {
  return {
    resources: toResourcesView(resources),
    oomPolicy: oomPolicy ?? null,
    gpuMemory: gpuMemory ?? null,
    gpuModel: gpuModel ?? [],
    preemptible: preemptible === true,
  };
}

function dataView({ data = [] }: UserFields): readonly string[] {
  return data.map(dataUseText);
}

function streamFieldsView({ tty, interactive, here, ports = [] }: UserFields) {
  return { tty: tty === true, interactive: interactive === true, here: here === true, ports };
}

function stopFieldsView({ killGraceMs, checkpointPaths = [] }: UserFields) {
  return { killGrace: killGraceMs === undefined ? null : killGraceMs / 1_000, checkpointPaths };
}

export type UserFieldsView = Readonly<ReturnType<typeof userFieldsView>>;

export const userFieldViewNames = Object.keys(
  userFieldsView({ priority: 0, onLost: "hold" }, { timeoutMs: 0, retries: 0 }),
) as readonly (keyof UserFieldsView)[];

/** The options that are set in `source`, without its other properties. */
export function pickUserFields(source: Partial<UserFields>, among = names): Partial<UserFields> {
  const given = among.filter((name) => source[name] !== undefined);
  return Object.fromEntries(given.map((name) => [name, source[name]]));
}

/** The labels of `base`, with those of `own` on top. */
export function mergeLabels(
  base: UserFields["labels"],
  own: UserFields["labels"],
): Pick<UserFields, "labels"> {
  const labels = { ...base, ...own };
  return Object.keys(labels).length === 0 ? {} : { labels };
}

export function changeUserFields<T extends Partial<UserFields>>(
  before: T,
  changes: UserFieldChanges,
): T {
  const after: Record<string, unknown> = { ...before };
  if (changes.resources?.["gpus"] !== undefined)
    after["resources"] = withoutGpuShare(before.resources);
  // They would imply the GPU that the edit removes.
  if (changes.resources === null || changes.resources?.["gpus"] === null) {
    delete after["gpuMemory"];
    delete after["gpuModel"];
  }
  for (const name of names) {
    if (changes[name] === undefined) continue;
    const value = patched(rules[name].isWhole ? undefined : after[name], changes[name]);
    if (value === undefined) delete after[name];
    else after[name] = value;
  }
  return after as T;
}

/** Returns undefined for a cleared field and for a map that is left empty. */
function patched(before: unknown, change: unknown): unknown {
  if (typeof change !== "object" || Array.isArray(change)) return change;
  if (change === null) return undefined;
  const entries = Object.entries({ ...(before as object | undefined), ...change });
  const kept = entries.filter(([, value]) => value !== null);
  return kept.length === 0 ? undefined : Object.fromEntries(kept);
}

function isOff(source: Partial<UserFields>, name: UserFieldName): boolean {
  const value = source[name];
  return rules[name].canBeOff === true && !(Array.isArray(value) ? value.length : value);
}

/** An edit that clears the options that are switched off. */
export function switchedOff(source: Partial<UserFields>): UserFieldChanges {
  return Object.fromEntries(
    names.filter((name) => isOff(source, name)).map((name) => [name, null]),
  );
}

/** An edit that clears the options that a sensor does not inherit. */
export const notForSensors = {
  gpuMemory: null,
  gpuModel: null,
  preemptible: null,
  checkpointPaths: null,
} as const;

/** The features that the options set in `source` require. */
export function featuresOfFields(source: Partial<UserFields>): readonly string[] {
  const given = names.filter((name) => source[name] !== undefined && !isOff(source, name));
  return [
    ...given.flatMap((name) => rules[name].feature ?? []),
    ...featuresOfRule(source.notify),
    ...(sharesGpu(source.resources) ? [gpuSharesFeature] : []),
    ...(source.ports?.some(isSharedPort) ? [sharedPortsFeature] : []),
  ];
}

export function withoutTimes<T extends Partial<UserFields>>(source: T): T {
  const times = names.filter((name) => rules[name].isTime);
  return changeUserFields(source, Object.fromEntries(times.map((name) => [name, null])));
}

export function withoutGroupFields<T extends Partial<UserFields>>(source: T): T {
  return changeUserFields(source, Object.fromEntries(groupFields.map((name) => [name, null])));
}

/** Whether the task would expire before it may start. */
export function canNeverStart({ notBefore, expires }: Partial<UserFields>): boolean {
  return notBefore !== undefined && expires !== undefined && expires <= notBefore;
}
