import { featuresOfContainer } from "../driver/accounts.ts";
import { formatDuration, parseDuration } from "../duration.ts";
import { BlanketError } from "../errors.ts";
import { missingFeatures } from "../features.ts";
import { shortIdDigits, type TaskId } from "../ids.ts";
import { limits } from "../limits.ts";
import { mergeData } from "../spec/data-use.ts";
import { type FileReference, undated, sealedEnvironmentOf } from "../spec/file-reference.ts";
import { isGang } from "../spec/kinds.ts";
import {
  featuresOfFiles,
  pathBelow,
  withRequirements,
  type TaskSpec,
  withOptionsApplied,
} from "../spec/spec.ts";
import {
  submittedFileOf,
  isSubmittedType,
  isFilePart,
  submittedFilePath,
  withoutFileParts,
} from "../spec/submitted-file.ts";
import {
  type UserFieldChanges,
  changeUserFields,
  canNeverStart,
  featuresOfFields,
  groupFields,
} from "../spec/user-fields.ts";
import { withTitleKeptTrue } from "../task-type/command-variables.ts";

/**
 * Changes to an unclaimed task. An absent field is left unchanged and null clears it. Times are in
 * unix milliseconds.
 */
export interface TaskEdit extends UserFieldChanges {
  /** Merged by name: null removes a variable or a secret, and variables not listed are kept. */
  readonly environment?: Readonly<Record<string, string | null>>;
  /** Secrets to add or replace, in plain text. Sealed uploads in `files` take their place. */
  readonly secrets?: Readonly<Record<string, string>>;
  /** Replaces all required tags, including those that came from the type. */
  readonly tags?: readonly string[];
  /** Uploads to add. They replace any existing file or tree with the same path. */
  readonly files?: readonly FileReference[];
  /** Paths of uploads to remove. */
  readonly removedFiles?: readonly string[];
  /** Added by the node to an edit with a new submitted file: the spec without and with its keys. */
  readonly refiled?: { readonly from: TaskSpec; readonly to: TaskSpec };
}

/**
 * Returns the spec with the edit applied.
 * @throws FILE_UNKNOWN if an upload to remove does not exist
 * @throws UPLOAD_INVALID, UPLOAD_TOO_LARGE, FIELD_INVALID if the edit conflicts with the spec
 */
export function editSpec(spec: TaskSpec, edit: TaskEdit): TaskSpec {
  const merged = edit.data && mergeData(spec.data, edit.data);
  const changed = changeUserFields(spec, { ...edit, ...merged });
  if (canNeverStart(changed)) {
    throw new BlanketError(
      "FIELD_INVALID",
      "expires must be later than notBefore, or the task could never start; change one or both.",
      { field: edit.expires === undefined ? "notBefore" : "expires" },
    );
  }
  assertNoneSealed(spec, edit);
  const edited = {
    ...changed,
    environment: changedEnvironment(spec.environment, edit.environment ?? {}),
    tags: edit.tags === undefined ? spec.tags : [...new Set(edit.tags)],
    files: editedFiles(spec, edit),
  };
  // Clearing an option also drops the requirement that came with it.
  const others = missingFeatures(spec, featuresOf(spec));
  const applied = withOptionsApplied(edited);
  return withRequirements(applied, [...others, ...featuresOf(applied)]);
}

/** Removing a variable that the spec lacks does nothing, but the sealed upload may have it. */
function assertNoneSealed(spec: TaskSpec, { environment = {} }: TaskEdit): void {
  if (sealedEnvironmentOf(spec) === undefined) return;
  const name = Object.keys(environment).find(
    (each) => environment[each] === null && !Object.hasOwn(spec.environment, each),
  );
  if (name === undefined) return;
  const message = `${name} cannot be removed from a sealed environment; set it to another value, or remove the task and submit it again.`;
  throw new BlanketError("FIELD_INVALID", message, { field: "environment", name });
}

export const groupEditable: readonly string[] = groupFields;

export function changedFields(edit: TaskEdit): readonly string[] {
  return Object.entries(edit).flatMap(([name, value]) =>
    /files$/i.test(name) && Array.isArray(value) && value.length === 0 ? [] : name,
  );
}

/** Every node must build the same members from a group's spec, whenever it does so. */
export function assertKeepsMembers(id: TaskId, spec: TaskSpec, edit: TaskEdit): void {
  assertKeepsTimeout(id, spec, edit);
  const field = changedFields(edit).find((name) => !groupEditable.includes(name));
  if (field === undefined) return;
  const [noun, other] = isGang(spec) ? ["gang", ""] : ["group", ", or edit a waiting member"];
  throw new BlanketError(
    "FIELD_INVALID",
    `only the name, labels, start time, expiry and notifications of a ${noun} can be edited; cancel it, and pass the changes to \`blanket retry\`${other}.`,
    { field },
  );
}

/** A cancellation would lose the members' work, so this refusal says how to extend them instead. */
function assertKeepsTimeout(id: TaskId, spec: TaskSpec, { timeoutMs }: TaskEdit): void {
  // The members of these cannot be edited either.
  if (isGang(spec) || spec.array?.pack) return;
  if (typeof timeoutMs !== "number") return;
  const rounded = formatDuration(timeoutMs).replace(" ", "");
  const timeout = parseDuration(rounded) === timeoutMs ? rounded : `${timeoutMs / 1_000}s`;
  const list = `blanket ps -q --group ${id.slice(0, shortIdDigits)} -s active,queued,paused`;
  const noun = spec.workflow && !spec.array ? "step" : "member";
  throw new BlanketError(
    "FIELD_INVALID",
    `each ${noun} has its own timeout; to change the unfinished ones, run \`${list} | xargs -I{} blanket edit {} --timeout ${timeout}\`. Repeat that for later ${noun}s once they exist.`,
    { field: "timeoutMs" },
  );
}

function featuresOf(spec: TaskSpec): readonly string[] {
  return [...featuresOfFields(spec), ...featuresOfFiles(spec.files), ...featuresOfContainer(spec)];
}

function changedEnvironment(
  before: TaskSpec["environment"],
  given: NonNullable<TaskEdit["environment"]>,
): TaskSpec["environment"] {
  const entries = Object.entries({ ...before, ...withTitleKeptTrue(before, given) });
  return Object.fromEntries(
    entries.flatMap(([name, value]) => (value === null ? [] : [[name, value]])),
  );
}

/** Whether the edit brings a new version of the task's submitted file. */
export function replacesFile({ type }: TaskSpec, { files = [] }: TaskEdit): boolean {
  return submittedFileOf({ type, files }) !== undefined;
}

/** A submitted file and its included files have one author, so they change only together. */
export function editedFiles(spec: TaskSpec, edit: TaskEdit): readonly FileReference[] {
  if (!isSubmittedType(spec.type)) return changedFiles(spec.files, edit);
  const { files = [], removedFiles = [] } = edit;
  const isReplaced = replacesFile(spec, edit);
  const paths = [...removedFiles.map((path) => ({ path })), ...(isReplaced ? [] : files)];
  const name = paths.find(isFilePart)?.path;
  if (name !== undefined) {
    const message = `${name} is a part of ${spec.type}; upload ${submittedFilePath} again, with all of its included files.`;
    throw new BlanketError("UPLOAD_INVALID", message, { name });
  }
  const all = changedFiles(isReplaced ? withoutFileParts(spec) : spec.files, edit);
  // In the order of a submission, so that a retry sees no change in an equal file.
  return [...all.filter(isFilePart), ...all.filter((file) => !isFilePart(file))];
}

function changedFiles(
  before: readonly FileReference[],
  { files = [], removedFiles = [], environment = {} }: TaskEdit,
): readonly FileReference[] {
  const uploads = before.filter(({ isEnvironment }) => !isEnvironment);
  const missing = removedFiles.find((path) => !uploads.some((file) => file.path === path));
  if (missing !== undefined) throw fileUnknown(missing, uploads);
  const replaced = new Set([...removedFiles, ...files.map(({ path }) => path)]);
  const kept = uploads.filter(({ path }) => !replaced.has(path));
  for (const added of files) {
    const clash = kept.find((file) => isInsideFile(file, added) || isInsideFile(added, file));
    if (clash !== undefined) throw pathConflict(added.path, clash.path);
  }
  const isKept = (name: string) =>
    environment[name] !== null && !files.some(({ secret }) => secret === name);
  const sealed = before.filter(
    ({ isEnvironment, secret }) => isEnvironment && (secret === undefined || isKept(secret)),
  );
  const all = [...kept, ...files, ...sealed];
  if (all.length > limits.uploadFilesMax) throw tooManyFiles();
  return all;
}

function isInsideFile({ path }: FileReference, outer: FileReference): boolean {
  return !outer.unpack && !outer.isTimes && pathBelow(outer.path, path) !== undefined;
}

export function fileUnknown(path: string, files: readonly FileReference[]): BlanketError {
  const names = [
    ...new Set(
      undated(files).map((file) => (file.unpack ? `the directory ${file.path}` : file.path)),
    ),
  ];
  const available = names.length === 0 ? "it has none" : `it has ${names.slice(0, 5).join(", ")}`;
  return new BlanketError("FILE_UNKNOWN", `the task has no uploaded file ${path}; ${available}.`, {
    path,
  });
}

function pathConflict(path: string, other: string): BlanketError {
  return new BlanketError(
    "UPLOAD_INVALID",
    `${path} conflicts with ${other}: the same path would be both a file and a directory; remove ${other} first.`,
    { name: path },
  );
}

function tooManyFiles(): BlanketError {
  const { uploadFilesMax } = limits;
  return new BlanketError(
    "UPLOAD_TOO_LARGE",
    `a task can have at most ${uploadFilesMax} files; upload their directory instead.`,
    { filesMax: uploadFilesMax },
  );
}
