/** Flags are data, so that commands, help and completion share one table. Values stay strings. */
export interface FlagRow {
  /** `switch` is a boolean, `text` takes one value, and `texts` is repeatable. */
  readonly kind: "switch" | "text" | "texts";
  readonly char?:
    | "0"
    | "a"
    | "d"
    | "e"
    | "f"
    | "i"
    | "l"
    | "n"
    | "o"
    | "p"
    | "q"
    | "s"
    | "t"
    | "u"
    | "w"
    | "y";
  readonly summary: string;
  /** The value's placeholder in help. */
  readonly value?: string;
  /** The environment variable used if the flag is absent. */
  readonly environment?: string;
  /** Describes the default if neither the flag nor the variable is set. */
  readonly fallback?: string;
}

export type FlagTable = Readonly<Record<string, FlagRow>>;

/** The parsed values of a table's flags. */
export type GivenFlags<T extends FlagTable> = {
  readonly [Name in keyof T]?: ValueOf<T[Name]["kind"]> | undefined;
};

type ValueOf<Kind extends FlagRow["kind"]> = Kind extends "switch"
  ? boolean
  : Kind extends "text"
    ? string
    : readonly string[];

/** A flag's help text, including its environment variable and default. */
export function flagSentence({ kind, summary, environment, fallback }: FlagRow): string {
  if (kind === "switch") {
    return environment === undefined ? summary : `${summary} Also enabled by $${environment}=1.`;
  }
  const others = [...(environment === undefined ? [] : [`$${environment}`]), fallback];
  const known = others.filter((other) => other !== undefined);
  return known.length === 0 ? summary : `${summary} Default: ${known.join(" if set, otherwise ")}.`;
}

export const connectionFlags = {
  url: {
    kind: "text",
    char: "u",
    value: "URL",
    summary:
      "Address of any node, such as rabbit:8773, https://rabbit:8773 or ssh://ada@rabbit, or a comma-separated list.",
    environment: "BLANKET_URL",
    fallback: "the context, the configured `http` address or http://127.0.0.1:8773",
  },
  port: { kind: "text", char: "p", value: "N", summary: "Port of a node on this machine." },
  context: {
    kind: "text",
    value: "CONTEXT",
    summary: "Use the addresses and token that `blanket login` stored under this name.",
    environment: "BLANKET_CONTEXT",
    fallback: "the current context",
  },
  token: {
    kind: "text",
    value: "TOKEN",
    summary: "Access token, needed for another machine's or user's node.",
    environment: "BLANKET_TOKEN",
  },
  ca: {
    kind: "text",
    value: "FILE",
    summary: "CA certificates to trust for HTTPS (PEM).",
    environment: "BLANKET_CA",
    fallback: "those of this machine and of Node.js",
  },
} as const satisfies FlagTable;

export const jsonFlag = {
  json: { kind: "switch", summary: "Print JSON." },
} as const satisfies FlagTable;

export const outputFlag = {
  output: {
    kind: "text",
    char: "o",
    value: "wide|plain|json|name",
    summary:
      "Output format. wide adds detail and never truncates, plain has no colour or truncation, json is --json, and name is --quiet.",
  },
} as const satisfies FlagTable;

export const ownerFlags = {
  mine: { kind: "switch", summary: "Match only your own." },
  owner: { kind: "texts", value: "OWNERS", summary: "Filter by these comma-separated owners." },
} as const satisfies FlagTable;

export const filterFlags = {
  states: {
    kind: "texts",
    char: "s",
    value: "STATES",
    summary: "Filter by these comma-separated states, or by failed, queued, active or ended.",
  },
  types: {
    kind: "texts",
    char: "t",
    value: "TYPES",
    summary: "Filter by these comma-separated task types.",
  },
  requiredTags: {
    kind: "texts",
    value: "TAGS",
    summary: "Match only if all of these comma-separated tags are present.",
  },
  maxTags: {
    kind: "texts",
    value: "TAGS",
    summary: "Match only if every tag is in this comma-separated list.",
  },
  ...ownerFlags,
  name: { kind: "text", value: "NAME", summary: "Filter by this exact task name." },
  schedule: { kind: "text", value: "SCHEDULE", summary: "Match only the runs of this schedule." },
  label: {
    kind: "texts",
    value: "KEY[=VALUE]",
    summary: "Match only tasks with this label. Repeat it to require several.",
  },
  search: {
    kind: "text",
    value: "TEXT",
    summary:
      "Find this text, in any case, in the name, labels, command, variables, key, tags, type or id.",
  },
  node: {
    kind: "texts",
    value: "NODES",
    summary: "Filter by the node that runs or ran the task (comma-separated names).",
  },
  since: {
    kind: "text",
    value: "TIME",
    summary:
      "Match tasks that ended at or after this time, such as 2h, yesterday or 2027-01-05. For a task that has not ended, its submission counts.",
  },
  until: { kind: "text", value: "TIME", summary: "Like --since, but before this time." },
  limit: {
    kind: "text",
    char: "l",
    value: "N",
    summary: "Select at most the newest N tasks.",
    fallback: "no limit, except 500 in the table of `ps`",
  },
} as const satisfies FlagTable;

export const psFlags = {
  ...connectionFlags,
  ...jsonFlag,
  ...outputFlag,
  ...filterFlags,
  quiet: { kind: "switch", char: "q", summary: "Print only task ids." },
  all: { kind: "switch", char: "a", summary: "Include tasks that ended more than an hour ago." },
  group: {
    kind: "text",
    value: "ID",
    summary: "List the members of this array or workflow run, in the order of its items or steps.",
  },
  sort: {
    kind: "text",
    value: "size|RESULT",
    summary:
      "`size` lists tasks of any age by their disk space on all nodes, largest first. With --group, sort all members by this value from $BLANKET_OUTPUT, lowest first. RESULT:desc puts the highest first.",
  },
  template: {
    kind: "text",
    value: "TEXT",
    summary:
      "Print each task with a template, such as '{{.id}} {{.state}}'. Field names match the --json output. Use \\t for a tab and \\n for a newline.",
  },
  watch: {
    kind: "switch",
    char: "w",
    summary: "Keep the table updated until you press `q` or Ctrl-C.",
  },
} as const satisfies FlagTable;
