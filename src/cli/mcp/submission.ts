// What the arguments of `submit` become: a request and its uploads.

import { statSync } from "node:fs";
import { posix } from "node:path";

import type { UploadFile } from "../../client/multipart.ts";
import type { NewArray, NewTask } from "../../client/submit.ts";
import { unfilledPlaceholder } from "../../core/group/command/braces.ts";
import { namedAxes } from "../../core/group/item-table.ts";
import { scriptVariable } from "../../core/task-type/command-variables.ts";
import { forAgent } from "./advice.ts";
import { refuseKeyStores, refuseOuterScript, uploadOf } from "./local-files.ts";
import { type Call, compact, refuse, summaryOf } from "./tool.ts";

export type Variables = Readonly<Record<string, unknown>>;

export const commandType = "bash_task";

type ItemArguments = Pick<
  NewArray,
  "matrix" | "items" | "range" | "each" | "maxParallel" | "batch"
>;

export interface SubmitInput extends ItemArguments {
  readonly type?: string;
  readonly command?: string;
  readonly variables?: Variables;
  readonly files?: readonly string[];
}

/** Keeps the file of items apart from a file of the same name in `files`. */
const itemsFolder = "items-of-the-array";

/** @throws FIELD_INVALID, and the errors of a submission */
export async function submit(call: Call, input: SubmitInput): Promise<string> {
  const { type, command, variables = {}, files = [], ...rest } = input;
  const { matrix, items, range, each, maxParallel, batch, ...fields } = rest;
  if ((type === undefined) === (command === undefined)) refuse("pass either command or type.");
  const sources = Object.keys({ matrix, items, range, each }).filter((name) => name in input);
  if (sources.length > 1) refuse(`a sweep has one list of items; pass ${sources.join(" or ")}.`);
  if (sources.length === 0) assertIsSingle(input);
  const [empty] = Object.entries(matrix ?? {}).find(([, values]) => values?.length === 0) ?? [];
  if (empty !== undefined)
    refuse(`${empty} in matrix has no values, so nothing would run; add some.`);

  const uploads = files.map((word) => uploadOf(call.directory, word));
  const itemFile = each === undefined ? undefined : itemUpload(call, each);
  const array = {
    matrix: matrix && namedAxes(Object.entries(matrix), refuseAxis),
    items,
    range,
    each: itemFile?.destination,
    maxParallel,
    batch,
  } as NewArray;
  const request: NewTask = {
    ...fields,
    type: type ?? commandType,
    ...commandFields(command, variables, sources.length > 0),
    ...(sources.length > 0 && { array }),
  };
  return send(call, request, itemFile ? [...uploads, itemFile] : uploads);
}

function refuseAxis(name: string, fault: string): never {
  return refuse(`${JSON.stringify(name)} in matrix ${fault}.`);
}

/** An empty list counts as omitted, so a sweep over nothing would run once, with `{}` as text. */
function assertIsSingle({ command = "", variables = {}, maxParallel, batch }: SubmitInput): void {
  if ((maxParallel ?? batch) !== undefined)
    refuse("maxParallel and batch are for a sweep; leave them out, or pass matrix or items.");
  if (!Object.hasOwn(variables, "BLANKET_ITEM") && unfilledPlaceholder(command, []) !== undefined)
    refuse("the command has {}, but there are no items; pass some, or write \\{} for the text.");
}

function itemUpload({ directory }: Call, each: string): UploadFile {
  const { path, destination } = uploadOf(directory, each);
  if (!statSync(path).isFile()) refuse(`${each} is not a file; pass a file of items in each.`);
  const name = posix.basename(destination);
  return { path, destination: posix.join(itemsFolder, name), isUndated: true };
}

/** The node fills in the field `command`. Without placeholders, any release takes the variable. */
function commandFields(command: string | undefined, environment: Variables, isArray: boolean) {
  if (command === undefined) return { environment };
  if (isArray || Object.hasOwn(environment, "BLANKET_ITEM")) return { command, environment };
  return { environment: { ...environment, [scriptVariable]: command } };
}

async function send(
  { client, signal, directory }: Call,
  request: NewTask,
  uploads: readonly UploadFile[],
): Promise<string> {
  signal.throwIfAborted();
  refuseOuterScript(directory, request, uploads);
  const { task, created, warnings } = await client.submit(request, uploads, {
    signal,
    onScanned: refuseKeyStores,
  });
  const own = JSON.stringify(request);
  return compact({
    ...summaryOf(task),
    members: task.group?.total,
    created,
    warnings: warnings.map((warning) => forAgent(warning, own)),
  });
}
