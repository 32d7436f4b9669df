import { declaredDriver } from "../../core/driver/choice.ts";
import { parseDuration } from "../../core/duration.ts";
import { readGpuKeys } from "../../core/resources/gpu-options.ts";
import { toResourcesView } from "../../core/resources/resources.ts";
import type { TaskTypeView } from "../../core/task-type/type-view.ts";
import { declaredPool, declaredResources } from "../../present/resource-input.ts";
import type { OptionName, Texts } from "./options.ts";
import { durationText, textsOf } from "./texts.ts";

export interface Variable {
  readonly name: string;
  readonly description: string;
  readonly kind: string;
  readonly isRequired: boolean;
  /** As the node shows it, so it may be masked. It is never submitted. */
  readonly fallback: string | undefined;
}

/** What the form needs to know about a task type. */
export interface FormType {
  readonly name: string;
  readonly command?: string | undefined;
  readonly variables: readonly Variable[];
  readonly tags: readonly string[];
  /** Undefined if the type has no `[notify]`. */
  readonly channels?: readonly string[] | undefined;
  /** The options that a task has if it does not set them. */
  readonly defaults: Texts;
  /** The options that the type sets, and that a task can switch off. */
  readonly switchable?: readonly OptionName[];
}

export const commandVariable = "DEFAULT_COMMAND";

type Table = Readonly<Record<string, unknown>>;

/** The view has the keys of the type's file, which may be invalid. */
export function formType(view: TaskTypeView): FormType {
  const file = view as unknown as Table;
  const environment = tableOf(file["environment"]);
  const variables = ["required", "default", "optional"].flatMap((presence) =>
    listOf(environment[presence])
      .map(tableOf)
      .map((entry) => ({
        name: textOf(entry["name"]) ?? "",
        description: textOf(entry["description"]) ?? "",
        kind: textOf(entry["type"]) ?? "string",
        isRequired: presence === "required",
        fallback: textOf(entry["value"]),
      })),
  );
  return {
    name: view.name,
    command: textOf(file["command"]),
    variables: variables.filter(({ name }) => name !== ""),
    tags: listOf(view.tags).flatMap((tag) => textOf(tag) ?? []),
    channels: channelsOf(file["notify"]),
    switchable: switchableIn(file),
    defaults: {
      priority: textOf(file["priority"]) ?? "0",
      timeout: durationText(parseDuration(textOf(view.timeout) ?? "0") ?? 0),
      killGrace: durationText(parseDuration(textOf(file["kill_grace"]) ?? "10s") ?? 0),
      retries: String(Number(tableOf(file["retry"])["attempts"] ?? 1) - 1),
      onLost: textOf(file["on_lost"]) ?? "hold",
      cwd: textOf(file["cwd"]) ?? "",
      pool: declaredPool(view),
      driver: textOf(declaredDriver(file)) ?? "",
      image: textOf(tableOf(file["container"])["image"]) ?? "",
      ...textsOf({
        resources: toResourcesView(declaredResources(file)),
        ...readGpuKeys(file),
        checkpointPaths: file["checkpoint_paths"],
        data: file["data"],
        preemptible: file["preemptible"] === true,
      }),
    },
  };
}

/** The variable of `bash_task` that gets the command box. */
export function isCommand(type: string, variable: string): boolean {
  return type === "bash_task" && variable === commandVariable;
}

/** The keys of a workflow are mostly defaults for its steps, which its run does not have. */
const switchableKeys = {
  always: { outputs: "outputs", to: "notify" },
  withoutSteps: {
    checkpointPaths: "checkpoint_paths",
    data: "data",
    ports: "ports",
    tty: "tty",
    gpuMemory: "gpu_memory",
    gpuModel: "gpu_model",
  },
} as const;

function switchableIn(file: Table): readonly OptionName[] {
  const { always, withoutSteps } = switchableKeys;
  return Object.entries({ ...always, ...(file["steps"] === undefined && withoutSteps) })
    .filter(([, key]) => [file[key]].flat().some(Boolean))
    .map(([name]) => name as OptionName);
}

function channelsOf(notify: unknown): readonly string[] | undefined {
  return notify ? listOf(tableOf(notify)["to"]).map(String) : undefined;
}

function tableOf(value: unknown): Table {
  return typeof value === "object" && value !== null ? (value as Table) : {};
}

function listOf(value: unknown): readonly unknown[] {
  return Array.isArray(value) ? value : [];
}

function textOf(value: unknown): string | undefined {
  return ["string", "number", "boolean"].includes(typeof value) ? String(value) : undefined;
}
