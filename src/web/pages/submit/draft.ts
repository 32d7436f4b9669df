import { jobScriptVariable } from "../../../core/driver/batch.ts";
import { commandToCopy } from "../../../core/group/command/fill-command.ts";
import { isTable } from "../../../core/input/is-table.ts";
import { shownLabels } from "../../../core/schedule/imported.ts";
import { shellWord } from "../../../core/shell-word.ts";
import { batchItemsPath } from "../../../core/spec/batch.ts";
import type { ListedUpload } from "../../../core/spec/file-reference.ts";
import { isInputFile } from "../../../core/spec/group-files.ts";
import { scriptVariable, typedVariable } from "../../../core/task-type/command-variables.ts";
import { isMasked, masked } from "../../../core/task-type/mask.ts";
import type { TaskView } from "../../../core/task/task-view.ts";
import { emptyRows, type VariableRow } from "../../task-form/changes.ts";
import { withOrigins } from "../../task-form/draft-fields.ts";
import type { FormType } from "../../task-form/form-type.ts";
import type { OptionName, Texts } from "../../task-form/options.ts";
import { noneText, type Reading, textsOf } from "../../task-form/texts.ts";
import { type CopiedItem, copiedItemOf } from "./copied-item.ts";

/** A file from this device, or one that the cluster has from an earlier task. */
export type Upload =
  | ListedUpload
  | {
      readonly path: string;
      readonly sizeBytes: number;
      readonly content: Blob;
      readonly executable?: boolean;
    };

interface ExactOption {
  readonly text: string;
  readonly reading: Reading;
}

/** What the user has entered. It outlasts a change of the type. */
export interface Draft {
  /** The values of declared variables. An empty one is not submitted. */
  readonly values: ReadonlyMap<string, string>;
  readonly extras: readonly VariableRow[];
  readonly uploads: readonly Upload[];
  readonly options: Texts;
  /**
   * The variables whose values the node masked in the task that this draft copies. Each needs a
   * value, until the user drops it from this set, or removes its row.
   */
  readonly hidden: ReadonlySet<string>;
  /** A copy of a task and a stored draft have only their names. */
  readonly secrets: readonly VariableRow[];
  /** Set for the copy of an array, whose items the node does not report. */
  readonly needsItems?: boolean;
  readonly item?: CopiedItem | undefined;
  /** The original's options that a text cannot express. Each applies until its text changes. */
  readonly exact?: Readonly<Partial<Record<OptionName, ExactOption>>>;
}

export const emptyDraft: Draft = {
  values: new Map(),
  extras: [],
  secrets: [],
  uploads: [],
  options: {},
  hidden: new Set(),
};

/** A pack or a batch has no single item, and a gang's member cannot run alone: copy their group. */
export function groupToCopy({ parent, pack, files, defaultEnv }: TaskView): string | null {
  const isBatch = files.some(({ path }) => path === batchItemsPath);
  return isBatch || pack !== undefined || "BLANKET_GANG_TRY" in defaultEnv ? parent : null;
}

/** Copies a task, without its times and key, and without what its type supplies anyway. */
export function draftOf(
  task: TaskView,
  type: FormType | undefined,
  uploads: readonly ListedUpload[],
): Draft {
  const [values, hidden] = [new Map<string, string>(), new Set<string>()];
  const extras: VariableRow[] = [];
  for (const [name, shown] of Object.entries(variablesToCopy(task))) {
    const variable = type?.variables.find((each) => each.name === name);
    if (name !== scriptVariable && isMasked(shown)) hidden.add(name);
    const value = shown === masked ? "" : shown;
    // An empty field means "not set", so only an extra variable can hold an empty string.
    if (variable === undefined || (shown === "" && variable.fallback !== ""))
      extras.push({ name, value });
    else values.set(name, value);
  }
  // A task shows a kill grace only if it has its own.
  const own = Object.entries(optionsOf(task, type?.tags ?? [])).filter(
    ([name, text]) => name === "killGrace" || text !== type?.defaults[name as OptionName],
  );
  const needsItems = hasItems(task);
  const options = { ...switchedOff(task, type), ...Object.fromEntries(own) };
  return {
    values,
    extras: withOrigins(extras),
    // The copy gets these from its own dependencies.
    uploads: uploads.filter((upload) => task.after.length === 0 || !isInputFile(upload)),
    item: copiedItemOf(variablesToCopy(task)),
    options,
    exact: exactOptions(task, type),
    hidden,
    needsItems,
    secrets: withOrigins(emptyRows(task.secretNames)),
  };
}

/** The options that the type would add to the copy, although the original has none. */
function switchedOff(task: TaskView, type: FormType | undefined): Texts {
  // A member has no alerts of its own, and a step has the options of another type.
  if (task.step !== null) return {};
  const texts = textsOf(task);
  const off = (type?.switchable ?? []).filter(
    (name) => texts[name] === undefined && !(name === "to" && task.parent !== null),
  );
  return Object.fromEntries(off.map((name) => [name, noneText]));
}

/** Reading a text drops the spaces around each value, and adds to the type's data sets. */
function exactOptions(task: TaskView, type: FormType | undefined): NonNullable<Draft["exact"]> {
  const texts = textsOf(task);
  const { name, cwd, stdin, outputs, checkpointPaths, driverOptions } = task;
  const data = type?.switchable?.includes("data") ? ["", ...task.data] : task.data;
  const labels = shownLabels(task.labels);
  const values = { name, cwd, stdin, outputs, checkpointPaths, driverOptions, labels, data };
  const exact = Object.entries(values).flatMap(([option, value]) => {
    const text = texts[option as OptionName];
    if (text === undefined || value === null) return [];
    const words = isTable(value)
      ? Object.entries(value).map((pair) => pair.join("="))
      : [value].flat();
    return [[option, { text, reading: { value, words } }]];
  });
  return Object.fromEntries(exact);
}

/** The form has one command, from which the node makes the script and the title again. */
function variablesToCopy(task: TaskView): TaskView["defaultEnv"] {
  const { defaultEnv, secretNames = [], type } = task;
  const copied = Object.fromEntries(
    Object.entries(defaultEnv).filter(
      ([name]) => !isBlankets(name, task) && !secretNames.includes(name),
    ),
  );
  if (type !== "bash_task" || !(scriptVariable in copied)) return copied;
  const { [typedVariable]: _typed, ...own } = copied;
  return { ...own, [scriptVariable]: commandToCopy(copied, hasItems(task)) };
}

function hasItems({ group }: TaskView): boolean {
  return group?.kind === "array" && !group.gang;
}

/** Outside a group, a variable such as `BLANKET_ITEM` comes from the user. */
function isBlankets(name: string, { type, parent, step }: TaskView): boolean {
  if (name === jobScriptVariable || name === typedVariable) return false;
  // With these, the placeholders of a member's command mean the same in its copy.
  if (type === "bash_task" && ["BLANKET_ITEM", "BLANKET_INDEX"].includes(name)) return false;
  return name.startsWith("BLANKET_") && (parent !== null || step !== null);
}

/** `NAME=value` for each variable that a copy lacks, although the command or a value uses it. */
export function missedVariables(task: TaskView, type: object | undefined): string[] {
  const variables = Object.entries(task.defaultEnv);
  const used = JSON.stringify([type, variables.map(([, value]) => value)]).match(/BLANKET_\w+/g);
  return variables
    .filter(([name]) => isBlankets(name, task) && used?.includes(name))
    .map(([name, value]) => `${name}=${shellWord(value)}`);
}

function optionsOf(task: TaskView, typeTags: readonly string[]): Texts {
  const after = (on: string) => task.after.flatMap((each) => (each.on === on ? each.id : []));
  const { group } = task;
  return textsOf({
    ...task,
    notBefore: null,
    expires: null,
    tags: task.tags.filter((tag) => !typeTags.includes(tag)),
    after: after("success"),
    afterAny: after("always"),
    afterFailure: after("failure"),
    ...(group?.gang
      ? { gang: group.total }
      : {
          array: {
            maxParallel: group?.maxParallel,
            maxFailures: group?.maxFailures,
            pack: group?.pack,
            batch: group?.batch?.size,
          },
        }),
  });
}
