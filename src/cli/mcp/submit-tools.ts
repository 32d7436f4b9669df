import { hash } from "node:crypto";

import type { CallerView } from "../../core/access/caller.ts";
import { limits } from "../../core/limits.ts";
import { inputRulesOf, isPassed } from "../../core/rights/restriction.ts";
import type { RestFieldName } from "../../core/spec/user-fields.ts";
import type { Hook } from "../../core/task-type/hook-table.ts";
import type { TaskTypeView } from "../../core/task-type/type-view.ts";
import { commandType, submit, type SubmitInput, type Variables } from "./submission.ts";
import {
  compact,
  firstLines,
  inputOf,
  room,
  shortened,
  text,
  texts,
  type Tool,
  whole,
} from "./tool.ts";

interface Declared {
  readonly name: string;
  readonly type?: string;
  readonly description?: string;
  readonly value?: unknown;
}

export const types: Tool<{ offset?: number }> = {
  name: "types",
  description: "List the task types, with their variables.",
  annotations: { readOnlyHint: true },
  inputSchema: inputOf({ offset: whole("The types to skip.") }),
  async run({ client }, { offset = 0 }) {
    const caller = await client.whoami();
    const lines = (await client.taskTypes()).slice(offset).map((type) => {
      const { name, description, valid, problems } = type;
      return compact(
        valid ? { name, description, ...variablesOf(caller, type) } : { name, problems },
      );
    });
    return firstLines(lines, (shown) => `pass the offset ${offset + shown}`);
  },
};

/** `submit`, and one tool for each type. The node lists only the types that the caller may use. */
export function submitTools(
  caller: CallerView,
  all: readonly TaskTypeView[],
  directory?: string,
): readonly Tool[] {
  const valid = all.filter((type) => type.valid);
  // The shipped types are examples, unless someone has made the token for them.
  const isExample = ({ shipped }: TaskTypeView) => shipped === true && !caller.types;
  const toolsOf = (some: readonly TaskTypeView[]) =>
    some.flatMap((type) => typeTool(caller, type) ?? []);
  const own = valid.filter((type) => !isExample(type));
  const tools = toolsOf(own).slice(0, limits.typeToolsMax);
  const examples = toolsOf(valid.filter(isExample)).map((tool) => ({ ...tool, isUnlisted: true }));
  const inputs = inputArguments(caller, valid, directory);
  return [submitTool(caller, inputs, own.length - tools.length), ...tools, ...examples];
}

/** The files and the items of a task. */
function inputArguments(
  caller: CallerView,
  valid: readonly TaskTypeView[],
  directory = "the project's directory",
): object {
  const takesFiles =
    !caller.types || valid.some((type) => inputRulesOf(type.name, type).uploadPaths.length > 0);
  return {
    ...(takesFiles && {
      files: texts(
        `Files and directories to send, relative to ${directory}, or "." for all. Each keeps its path, unless you write PATH:DEST.`,
      ),
    }),
    matrix: {
      type: "object",
      description:
        'A sweep with a member for each combination of these variables, such as {"lr": [0.1, 0.01]}.',
    },
    items: texts("A sweep with a member for each item, which it gets as $BLANKET_ITEM."),
    range: text("A sweep with a member for each number, such as 1-100."),
    ...(!caller.types && {
      each: text("A sweep with a member for each line of this local file, or each row of a .csv."),
    }),
    batch: whole("The items for each member, so that a model is loaded once for them. {} is all."),
    maxParallel: whole("The most members that run at once."),
  };
}

/** False leaves an option out, because each argument takes room in the model's context. */
function optionArguments(isRestricted: boolean): Readonly<Record<string, object>> {
  const table: Readonly<Record<RestFieldName, object | false>> = {
    name: text("A name for the task."),
    timeout: text("Such as 90s or 2h."),
    preemptible: { type: "boolean", description: "It may be stopped and started again." },
    resources: !isRestricted && {
      type: "object",
      description: 'Such as {"cpus": 2, "memory": "4GB", "gpus": 1}.',
    },
    gpuMemory: !isRestricted && text("The least memory of its GPU, such as 20GB."),
    gpuModel: !isRestricted && texts("The GPU models that it accepts, such as h100."),
    cwd:
      !isRestricted &&
      text("An absolute path on the node. Default: an empty directory, or the type's."),
    image: !isRestricted && text("A container image to run in, such as python:3.12."),
    retries:
      !isRestricted &&
      whole("Further attempts after a failure. 0 keeps the type's.", limits.attemptsMax - 1),
    killGrace: !isRestricted && text("The time between SIGTERM and SIGKILL, such as 2m."),
    checkpointPaths:
      !isRestricted && texts("Paths to keep for the next attempt or a retry, such as ckpt/."),
    data: !isRestricted && texts("Data sets to read, each as NAME[@VERSION][:PATH]."),
    labels: false,
    priority: false,
    notBefore: false,
    expires: false,
    onLost: false,
    stdin: false,
    tty: false,
    interactive: false,
    here: false,
    ports: false,
    notify: false,
    outputs: false,
    oomPolicy: false,
    pool: false,
    driver: false,
    driverOptions: false,
  };
  return Object.fromEntries(
    Object.entries(table).flatMap(([name, schema]) => (schema ? [[name, schema]] : [])),
  );
}

function submitTool(
  { types: allowed }: CallerView,
  inputs: object,
  withoutTool: number,
): Tool<SubmitInput> {
  const takesCommand = allowed?.includes(commandType) ?? true;
  const properties = {
    ...(takesCommand && {
      command: text(
        "A bash command line, instead of a type. In a sweep, {} is the item and {NAME} a variable of the matrix.",
      ),
    }),
    type: text("The task type."),
    variables: { type: "object", description: "Environment variables, by name." },
    key: text("An idempotency key: a repeated call returns the first task."),
    tags: texts("Tags that the node must have."),
    after: texts("The ids of tasks that must succeed first."),
    ...inputs,
    ...optionArguments(Boolean(allowed)),
  };
  const others = ` Task types without a tool of their own: ${withoutTool}; call types to see all.`;
  return {
    name: "submit",
    description: `Submit a task, and return its id without waiting.${withoutTool > 0 ? others : ""}`,
    annotations: { readOnlyHint: false },
    inputSchema: takesCommand ? inputOf(properties) : inputOf(properties, "type"),
    run: submit,
  };
}

/** Undefined if its schema could make a client reject the whole list of tools. */
function typeTool(caller: CallerView, type: TaskTypeView): Tool<Variables> | undefined {
  const { variables, required } = variablesOf(caller, type);
  const isTooLong = Object.keys(variables).some(
    ({ length }) => length > limits.toolArgumentNameMax,
  );
  if (isTooLong || JSON.stringify(variables).length > room) return undefined;
  const { name, description, documentation } = type as TaskTypeView & { documentation?: string };
  const purpose = `Submit a task of the type ${name}, and return its id without waiting.`;
  return {
    name: toolNameOf(name),
    description: shortened([purpose, description, documentation].filter(Boolean).join("\n")),
    annotations: { readOnlyHint: false },
    inputSchema: inputOf(variables, ...required),
    takesVariables: true,
    run: (call, given) => submit(call, { type: name, variables: given }),
  };
}

/**
 * Clients reject dots and long names. A changed name gets another prefix and a hash, so it cannot
 * be that of another type. It depends on no other type, because users approve tools by name.
 */
export function toolNameOf(type: string): string {
  const plain = `run_${type}`;
  if (plain.length <= limits.toolNameMax && !type.includes(".")) return plain;
  const suffix = `-${hash("sha256", type).slice(0, 16)}`;
  return `run-${type.replaceAll(".", "_")}`.slice(0, limits.toolNameMax - suffix.length) + suffix;
}

function variablesOf(caller: CallerView, view: TaskTypeView) {
  const rules = inputRulesOf(view.name, view);
  const isAllowed = ({ name }: Declared) =>
    !caller.types || !(isPassed(rules, name) || rules.stepOnly.includes(name));
  const variables = new Map<string, object>();
  // The node accepts only declared variables from a restricted token.
  const ofHooks = caller.types ? [] : hookVariables(view);
  for (const declared of [...rules.variables.filter(isAllowed), ...ofHooks]) {
    const { name, type = "string", description, value }: Declared = declared;
    // Not as `default`: some clients would send it back, and it may be masked.
    const fallback = value === undefined ? "" : `Default: ${JSON.stringify(value)}.`;
    if (!variables.has(name))
      variables.set(name, {
        type,
        description: shortened([description, fallback].join("\n").trim()),
      });
  }
  // What only a step requires may come from the result of an earlier step.
  const { environment } = view as { environment?: { required?: readonly Declared[] } };
  const required = (environment?.required ?? []).filter(isAllowed).map(({ name }) => name);
  return { variables: Object.fromEntries(variables), required };
}

function hookVariables({ hook = [] }: TaskTypeView): readonly Declared[] {
  return (hook as readonly Partial<Hook>[]).flatMap(({ variables = {} }) =>
    Object.entries(variables).map(([name, pointer]) => ({
      name,
      description: `A webhook would set it from ${pointer} in its payload.`,
    })),
  );
}
