/**
 * Flags as data: the fast path parses them by itself, everything else hands them to oclif, and both
 * read the same table. Values stay texts here; what they mean is decided in one place for both.
 */
export interface FlagRow {
  /** A switch is there or not, a text has a value, texts have one each time they are given. */
  readonly kind: "switch" | "text" | "texts";
  readonly char?: "a" | "d" | "e" | "f" | "l" | "n" | "o" | "p" | "q" | "s" | "t" | "u" | "w" | "y";
  readonly summary: string;
  /** What stands for the value in help. */
  readonly value?: string;
  /** The variable that is read where the flag is not given. */
  readonly environment?: string;
  /** What holds where neither is given, in words. */
  readonly fallback?: string;
}

export type FlagTable = Readonly<Record<string, FlagRow>>;

/** What was given for the flags of a table. */
export type GivenFlags<T extends FlagTable> = {
  readonly [Name in keyof T]?: ValueOf<T[Name]["kind"]> | undefined;
};

type ValueOf<Kind extends FlagRow["kind"]> = Kind extends "switch"
  ? boolean
  : Kind extends "text"
    ? string
    : readonly string[];

/** The summary of a flag, with what holds where it is not given. */
export function flagSentence({ kind, summary, environment, fallback }: FlagRow): string {
  if (kind === "switch") {
    return environment === undefined ? summary : `${summary} Also $${environment}=1.`;
  }
  const others = [...(environment === undefined ? [] : [`$${environment}`]), fallback];
  const known = others.filter((other) => other !== undefined);
  return known.length === 0 ? summary : `${summary} Default ${known.join(", else ")}.`;
}

/** How every command that asks a node finds it. */
export const connectionFlags = {
  url: {
    kind: "text",
    char: "u",
    value: "URL",
    summary: "Any node; rabbit:8773 means http://rabbit:8773.",
    environment: "BLANKET_URL",
    fallback: "`http` of the configuration, else http://127.0.0.1:8773",
  },
  port: { kind: "text", char: "p", value: "N", summary: "A node on this machine, by its port." },
  token: {
    kind: "text",
    value: "TOKEN",
    summary: "An access token, for a node on another machine.",
    environment: "BLANKET_TOKEN",
  },
  ca: {
    kind: "text",
    value: "FILE",
    summary: "Certificates (PEM) to believe for https: URLs.",
    environment: "BLANKET_CA",
    fallback: "those that Node.js knows",
  },
} as const satisfies FlagTable;

/** On everything that prints data. */
export const jsonFlag = {
  json: { kind: "switch", summary: "Print JSON, as REST answers it." },
} as const satisfies FlagTable;

/** On lists. */
export const outputFlag = {
  output: {
    kind: "text",
    char: "o",
    value: "wide|plain|json|name",
    summary:
      "wide says more and cuts nothing off; plain is what a pipe gets; json and name are --json and --quiet.",
  },
} as const satisfies FlagTable;

/** Which tasks. */
export const filterFlags = {
  states: {
    kind: "text",
    char: "s",
    value: "STATES",
    summary: "In any of these states, with commas between them.",
  },
  types: {
    kind: "text",
    char: "t",
    value: "TYPES",
    summary: "Of any of these types, with commas between them.",
  },
  requiredTags: {
    kind: "text",
    value: "TAGS",
    summary: "Naming all of these tags, with commas between them.",
  },
  maxTags: {
    kind: "text",
    value: "TAGS",
    summary: "Naming no tags but these, with commas between them.",
  },
  limit: {
    kind: "text",
    char: "l",
    value: "N",
    summary: "The newest N at most.",
    fallback: "500",
  },
} as const satisfies FlagTable;

/** `blanket ps`. */
export const psFlags = {
  ...connectionFlags,
  ...jsonFlag,
  ...outputFlag,
  ...filterFlags,
  quiet: { kind: "switch", char: "q", summary: "Print ids only." },
  all: { kind: "switch", char: "a", summary: "Also tasks that ended more than an hour ago." },
  template: {
    kind: "text",
    value: "TEXT",
    summary:
      "A line for each task, such as '{{.id}} {{.state}}'; names are those of --json, \\t and \\n are a tab and a line end.",
  },
  watch: {
    kind: "switch",
    char: "w",
    summary: "Go on showing the table as it is, on a page of its own, until `q` or Ctrl-C.",
  },
} as const satisfies FlagTable;
