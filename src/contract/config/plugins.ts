import { Type, type Static } from "typebox";

import { builtInDriverNames } from "../../core/driver/choice.ts";
import { externalDriverName } from "../../core/driver/names.ts";
import { parseDuration } from "../../core/duration.ts";
import { isTable } from "../../core/input/is-table.ts";
import { pluginDefaults, pluginKinds, type PluginConfig } from "../../core/plugin/plugin.ts";
import { isTypeName } from "../../core/spec/type-name.ts";
import { checked, described, type TableReader } from "./checked-table.ts";

// The `[plugins.NAME]` tables. No error quotes an option or a variable, which may be a password.

/** Each is a process, and a group of workers if it is a driver. */
const pluginsMax = 32;
const namePattern = /^[a-z][a-z0-9_-]{0,31}$/;
const reservedNames = new Set([...builtInDriverNames, externalDriverName]);

const schema = Type.Object(
  {
    kind: Type.Enum([...pluginKinds]),
    command: Type.Array(Type.String(), { minItems: 1 }),
    options: Type.Optional(Type.Unsafe<Readonly<Record<string, unknown>>>({ type: "object" })),
    environment: Type.Optional(Type.Unsafe<Readonly<Record<string, unknown>>>({ type: "object" })),
    timeout: Type.Optional(Type.Unsafe<number | string>({ type: ["number", "string"] })),
    max_tasks: Type.Optional(Type.Integer({ minimum: 1, maximum: 1_000 })),
    secrets: Type.Optional(Type.Boolean()),
    types: Type.Optional(Type.Array(Type.String(), { minItems: 1 })),
    outcomes: Type.Optional(Type.Boolean()),
  },
  { additionalProperties: false },
);

export const pluginSchema = described(schema, {
  kind: "What the plug-in provides.",
  command: "The program and its arguments. No shell is involved.",
  options: "Any table. The plug-in gets it in the handshake.",
  environment: "Variables for the plug-in.",
  timeout: "The deadline of each call. Default: 30s.",
  max_tasks: "For a driver: how many tasks it gets at once. Default: 16.",
  secrets: "For a driver: whether it gets tasks that have secrets. Default: false.",
  types: "For a queue: the only task types that it may submit. Default: all.",
  outcomes: "For a queue: whether it gets the outcomes of its tasks. Default: false.",
});

export function parsePlugins(
  tables: Readonly<Record<string, unknown>>,
  workingDirectory: string,
  refuse: TableReader["refuse"],
): Readonly<Record<string, PluginConfig>> {
  if (Object.keys(tables).length > pluginsMax) {
    refuse("plugins", `a node can have at most ${pluginsMax} plug-ins; remove some.`);
  }
  const plugins = Object.entries(tables).map(([name, table]) => {
    const path = `plugins.${name}`;
    if (!namePattern.test(name)) {
      const advice =
        'use at most 32 lowercase letters, digits, "_" and "-", starting with a letter';
      refuse(path, `${JSON.stringify(name)} is not a valid plug-in name; ${advice}.`);
    }
    if (reservedNames.has(name)) refuse(path, `${name} is a built-in driver; choose another name.`);
    if (!isTable(table)) {
      return refuse(path, `${path} must be a table; write [plugins.NAME] above its keys.`);
    }
    const reader: TableReader = {
      refuse: (key, sentence) => refuse(`${path}.${key}`, `in [${path}], ${sentence}`),
    };
    // Other lists may be written as one string, which is split at commas.
    if (typeof table["command"] === "string") {
      reader.refuse("command", 'command must be a list of words, such as ["python3", "lab.py"].');
    }
    return [name, parsePlugin(table, workingDirectory, reader)] as const;
  });
  return Object.fromEntries(plugins);
}

function parsePlugin(table: unknown, workingDirectory: string, reader: TableReader): PluginConfig {
  const given = checked(schema, table, reader);
  const { kind, command, timeout } = given;
  if (command[0] === "" || command.some((word) => word.includes("\0"))) {
    reader.refuse("command", "command must start with a program and contain no NUL character.");
  }
  for (const key of ["max_tasks", "secrets"] as const) {
    if (kind !== "driver" && key in given) reader.refuse(key, `${key} applies only to a driver.`);
  }
  return {
    kind,
    command,
    workingDirectory,
    // MessagePack has no plain form for TOML's dates, so they become strings.
    options: JSON.parse(JSON.stringify(given.options ?? {})) as PluginConfig["options"],
    environment: readEnvironment(given.environment ?? {}, reader),
    timeoutMs: timeout === undefined ? pluginDefaults.timeoutMs : readTimeout(timeout, reader),
    tasksMax: given.max_tasks ?? pluginDefaults.tasksMax,
    takesSecrets: given.secrets ?? pluginDefaults.takesSecrets,
    ...readQueueKeys(given, reader),
  };
}

function readQueueKeys(
  given: Static<typeof schema>,
  reader: TableReader,
): Pick<PluginConfig, "types" | "publishesOutcomes"> {
  const { kind, types, outcomes } = given;
  for (const key of ["types", "outcomes"] as const) {
    if (kind !== "queue" && key in given) reader.refuse(key, `${key} applies only to a queue.`);
  }
  if (types?.every(isTypeName) === false) {
    reader.refuse("types", "types must be a list of task type names.");
  }
  return { ...(types && { types }), ...(outcomes === true && { publishesOutcomes: true }) };
}

function readTimeout(given: number | string, reader: TableReader): number {
  const timeoutMs = parseDuration(given) ?? 0;
  if (timeoutMs >= 100 && timeoutMs <= 3_600_000) return timeoutMs;
  return reader.refuse("timeout", 'timeout must be a duration from 100ms to 1h, such as "30s".');
}

function readEnvironment(
  table: Readonly<Record<string, unknown>>,
  reader: TableReader,
): PluginConfig["environment"] {
  const variables = Object.entries(table).map(([name, value]) => {
    if (/^[A-Za-z_]\w*$/.test(name) && typeof value === "string" && !value.includes("\0")) {
      return [name, value] as const;
    }
    const advice = "must be a variable name with a string as its value";
    return reader.refuse(`environment.${name}`, `environment.${name} ${advice}.`);
  });
  return Object.fromEntries(variables);
}
