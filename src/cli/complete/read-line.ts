import { findCommand } from "../command-line.ts";
import { connectionFlags } from "../flags/flag-table.ts";
import { argumentsOf, knownFlags, readWords } from "../flags/read-words.ts";
import { outlineAt, type Outline, type Outlines } from "../outline/outline.ts";
import { valuesOf, type Candidate, type Values } from "./values.ts";

/** The completion context at the cursor. */
export interface Place {
  /** `typed` is the partial value. `kept` precedes it in the same word, such as `--states=`. */
  readonly typed: string;
  readonly kept: string;
  readonly values: Values;
  /** Flag values already on the line, by flag name. */
  readonly given: Readonly<Record<string, string>>;
}

/** Comma-separated values. Only the last item is completed. */
const listLabels: ReadonlySet<string> = new Set(["STATES", "TYPES", "NODES", "EVENTS", "IDS"]);

/** Parses a command line up to the cursor. The first word is the program name. */
export function readLine(outlines: Outlines, line: string): Place {
  const [, ...words] = line.trimStart().split(/\s+/);
  const typed = words.pop() ?? "";
  const isSubcommand = (id: string) => outlineAt(outlines, id) !== undefined;
  const { id, argv } = findCommand(words, isSubcommand);
  const outline = outlineAt(outlines, id ?? "node");
  const isTopLevel = id === undefined || id === "help";
  const names = isTopLevel ? outlines : outline?.subcommands;
  const isNameNext = findCommand([...argv, "name"], () => false).id === "name";
  if (names !== undefined && isNameNext && !typed.startsWith("-")) {
    return placeOf(typed, { words: commandsOf(names) });
  }
  if (outline === undefined) return placeOf(typed, {});
  if (names === undefined) return placeIn(id ?? "node", outline, argv, typed);
  // Connection flags may come before the name. Without a name, other flags belong to `node`.
  const flags = [...outline.flags, ...knownFlags(connectionFlags)];
  return placeIn(id ?? "node", { ...outline, flags }, argv, typed);
}

function placeOf(typed: string, values: Values): Place {
  return { typed, kept: "", values, given: {} };
}

function commandsOf(outlines: Outlines): readonly Candidate[] {
  return Object.entries(outlines).map(([word, { summary }]) => ({ word, text: summary }));
}

function placeIn(id: string, outline: Outline, argv: readonly string[], typed: string): Place {
  const { flags } = outline;
  const words = readWords(flags, argv);
  const given = Object.fromEntries(
    words.flatMap((word) =>
      word.kind === "flag" && word.value !== undefined ? [[word.flag.name, word.value]] : [],
    ),
  );
  const isOver = words.some(({ kind }) => kind === "end");
  const last = words.at(-1);
  const isOpen = last?.kind === "flag" && last.flag.value !== undefined && last.value === undefined;
  const open = isOpen ? last.flag : undefined;
  const equals = typed.indexOf("=");
  const flag = open ?? flags.find(({ name }) => !isOver && typed.startsWith(`--${name}=`));
  if (flag?.value !== undefined) {
    const from = open === undefined ? equals + 1 : 0;
    const comma = listLabels.has(flag.value) ? typed.lastIndexOf(",") + 1 : 0;
    const start = Math.max(from, comma);
    const values = valuesOf(id, flag.value);
    return { typed: typed.slice(start), kept: typed.slice(0, start), values, given };
  }
  if (typed.startsWith("-") && !isOver) {
    const names = flags.map(({ name, summary }) => ({ word: `--${name}`, text: summary }));
    return { typed, kept: "", values: { words: names }, given };
  }
  return { typed, kept: "", values: argumentValues(id, outline, argumentsOf(words)), given };
}

/** What follows the first argument of these commands. */
const labelsAfter: Readonly<Record<string, string>> = {
  worker: "WORKER",
  pool: "POOL",
  "plugin test": "driver|queue|store",
  "pause type": "TYPE",
  "resume type": "TYPE",
};

function argumentValues(id: string, { args: known }: Outline, args: readonly string[]): Values {
  const [kind = ""] = args;
  if (id === "rm" && ["task", "schedule", "type", "worker", "node"].includes(kind)) {
    return valuesOf(id, kind === "task" ? "ID" : kind.toUpperCase());
  }
  const further = args.length === 0 ? undefined : (labelsAfter[id] ?? labelsAfter[`${id} ${kind}`]);
  if (further !== undefined) return valuesOf(id, further);
  const declared = known[args.length] ?? known.findLast(({ isMany }) => isMany);
  if (declared === undefined) return {};
  const values = valuesOf(id, declared.name.toUpperCase());
  if (declared.name !== "id") return values;
  const others = [
    ...(id === "rm" && args.length === 0 ? ["task", "schedule", "type", "worker", "node"] : []),
    ...(declared.isMany ? ["last", "all"] : ["last"]),
  ];
  return { ...values, words: others.map((word) => ({ word, text: "" })) };
}
