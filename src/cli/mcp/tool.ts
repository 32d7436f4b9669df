import type { Client } from "../../client/client.ts";
import { BlanketError } from "../../core/errors.ts";
import { limits } from "../../core/limits.ts";
import { itemView } from "../../core/pack/item-view.ts";
import type { TaskView } from "../../core/task/task-view.ts";
import { taskName } from "../../present/task-name.ts";
import { forAgent } from "./advice.ts";

export interface Call {
  readonly client: Client;
  readonly signal: AbortSignal;
  /** The real path below which the agent can send files. Undefined if it can send none. */
  readonly directory?: string | undefined;
}

export interface Image {
  /** In base64. */
  readonly data: string;
  readonly mimeType: string;
}

export interface Tool<Input = never> {
  readonly name: string;
  readonly description: string;
  readonly inputSchema: object;
  readonly annotations: { readonly readOnlyHint: boolean };
  /** Its arguments are a task's variables, for which "", 0 and false are values. */
  readonly takesVariables?: true;
  /** It can be called, but takes no room in the model's context. */
  readonly isUnlisted?: boolean;
  run(call: Call, input: Input): Promise<string | Image>;
}

// Some clients reject unions and references, so each argument has one plain type.
// Others must send every argument, so the optional ones admit "" and 0.

export const text = (description: string) => ({ type: "string", description });
export const texts = (description: string) => ({
  type: "array",
  items: { type: "string" },
  description,
});
export const whole = (description: string, maximum?: number) => ({
  type: "integer",
  minimum: 0,
  ...(maximum !== undefined && { maximum }),
  description,
});
export const taskId = { ...text("A task's id, or a unique prefix, name or key."), minLength: 1 };
/** A string, because the integer 0 counts as omitted. */
export const itemIndex = text('If id is a sweep or a pack: the index of one member, such as "2".');

export async function itemsIn(client: Client, pack: TaskView): Promise<readonly TaskView[]> {
  const items = await client.items(pack.id);
  return items.map((item) => itemView({ ...pack, id: item.task }, item));
}

/** The task itself, or its item with this index. */
export async function choose(client: Client, task: TaskView, index: string | undefined) {
  if (index === undefined) return { task, item: undefined };
  if (task.group) return { task: await memberAt(client, task, index), item: undefined };
  if (!task.pack) refuse(`${task.id} is not a pack; leave out index.`);
  const found =
    (await client.items(task.id)).find((item) => String(item.index) === index) ??
    refuse(`the pack has no index ${index}; call list with the group ${task.id} for its items.`);
  // A retry keeps the items that an earlier pack has finished.
  return { task: itemView(await client.task(found.task), found), item: found.index };
}

async function memberAt(client: Client, { id, group }: TaskView, index: string): Promise<TaskView> {
  const advice = "call list with group for its members";
  if (group?.kind !== "array" || group.pack) refuse(`${id} has steps or packs; ${advice}.`);
  const members = await client.tasks({ parent: id, retried: false, limit: limits.listMax });
  const found = members.find((member) => String(member.index) === index);
  return found ?? refuse(`no member with the index ${index} was found; ${advice}.`);
}

export function inputOf(properties: object, ...required: readonly string[]): object {
  return { type: "object", properties, required, additionalProperties: false };
}

export function refuse(message: string): never {
  throw new BlanketError("FIELD_INVALID", message);
}

/** What a result may hold beside the note that says how to get the rest. */
export const room = limits.toolResultCharactersMax - 500;

export function shortened(full: string, most: number = limits.toolTextCharactersMax): string {
  if (full.length <= most) return full;
  const note = ` [cut from ${full.length} characters]`;
  return full.slice(0, most - note.length).toWellFormed() + note;
}

/** Leaves out null fields and shortens long strings, so that none hides the fields after it. */
export function compact(value: object): string {
  return JSON.stringify(value, (_key, inner: unknown) =>
    typeof inner === "string" ? shortened(inner) : (inner ?? undefined),
  );
}

export function summaryOf(task: TaskView): object {
  const { id, type, state, reason, exitCode, node, step, index, item, createdAt, group } = task;
  const name = taskName(task);
  return {
    id,
    name,
    ...(task.private && { private: true, owner: task.owner }),
    type,
    state,
    reason: reason && forAgent(reason),
    exitCode,
    node,
    step,
    index,
    item,
    result: task.result,
    createdAt,
    group: group?.kind,
  };
}

/** The first lines that fit. If there are more, `advice` gets the number of those shown. */
export async function firstLines(
  lines: Iterable<string> | AsyncIterable<string>,
  advice: (shown: number) => string,
  most = Infinity,
): Promise<string> {
  let [result, shown] = ["", 0];
  for await (const full of lines) {
    const line = shortened(full, room);
    if (shown === most || result.length + line.length > room)
      return `${result}[cut: there are more; ${advice(shown)}]`;
    result += `${line}\n`;
    shown += 1;
  }
  return result || "[none]";
}
