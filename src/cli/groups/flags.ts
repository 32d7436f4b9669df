import type { NewArray, NewTask } from "../../client/submit.ts";
import { batchConflict } from "../../core/group/batch/refusals.ts";
import { formatOfPath } from "../../core/group/item-file.ts";
import { namedAxes } from "../../core/group/item-table.ts";
import { limits } from "../../core/limits.ts";
import type { ItemFormat } from "../../core/spec/array.ts";
import { isPackSize, packSizes } from "../../core/spec/pack.ts";
import type { FlagTable, GivenFlags } from "../flags/flag-table.ts";
import { invalidFlag, readList, readWholeNumber, refuseFlags, usage } from "../flags/read-flag.ts";

export const gangFlag = {
  gang: {
    kind: "switch",
    summary:
      "Start one member on each of --nodes nodes together, or none. If one fails, the others are stopped.",
  },
} as const satisfies FlagTable;

/** The flags of `run` and `submit` for dependencies, arrays and gangs. */
export const groupFlags = {
  after: {
    kind: "texts",
    value: "IDS",
    summary:
      "Start once these comma-separated tasks have all succeeded, and end as SKIPPED otherwise; repeatable.",
  },
  "after-any": {
    kind: "texts",
    value: "IDS",
    summary: "Start once these tasks have all ended, in any state.",
  },
  "after-failure": {
    kind: "texts",
    value: "IDS",
    summary: "Start once these tasks have all ended, if at least one of them failed.",
  },
  array: {
    kind: "text",
    value: "RANGE",
    summary:
      "Run one member for each number, such as 1-1000, 0-100:5 or 1,3,7-9. The suffix %20 means --max-parallel 20.",
  },
  matrix: {
    kind: "texts",
    value: "NAME=A,B",
    summary: "Run one member for each combination of these variables' values; repeatable.",
  },
  each: {
    kind: "text",
    value: "FILE",
    summary:
      "Run one member for each line of this file; - reads stdin. In a .csv or .tsv file, the header names the variables of each row.",
  },
  "each-format": {
    kind: "text",
    value: "FORMAT",
    summary: "How to read --each: lines, or table for CSV or TSV with a header.",
    fallback: "table for a .csv or .tsv file, and otherwise lines",
  },
  "upload-items": {
    kind: "switch",
    summary:
      "With --each, upload the local file that each line names to its member. An absolute or ../ path is shortened to the file's name.",
  },
  "each-data": {
    kind: "text",
    value: "PATH",
    summary:
      "Run one member for each file of a data set that --data names, as in cats, or for those that match a glob, as in 'cats/*.jpg'.",
  },
  "on-every-node": { kind: "switch", summary: "Run one member on each node." },
  nodes: { kind: "text", value: "N", summary: "With --gang, the number of nodes." },
  ...gangFlag,
  "max-parallel": { kind: "text", value: "N", summary: "Run at most N members at once." },
  "max-failures": {
    kind: "text",
    value: "N",
    summary: "Start no further members once N have failed.",
  },
  pack: {
    kind: "text",
    value: "N|auto",
    summary:
      "Run N items in each member, one after another, which is faster for short commands. auto aims at three seconds for each member, or five with an uploaded directory.",
  },
  batch: {
    kind: "text",
    value: "N",
    summary:
      "Give the command of each member up to N items at once, as xargs -n does. {} becomes that many words.",
  },
} as const satisfies FlagTable;

export type GroupFlags = GivenFlags<typeof groupFlags> & {
  readonly stdin?: boolean | undefined;
  readonly cwd?: string | undefined;
  /** The keys of a submitted file, which the node cannot be asked for. */
  readonly typeDocument?: unknown;
};

type GroupFields = Pick<NewTask, "after" | "afterAny" | "afterFailure" | "array" | "gang">;

const itemFlags = ["array", "matrix", "each", "each-data", "on-every-node"] as const;

/**
 * Returns the request fields. With `--each`, `array` has only the limits, because its file has yet
 * to be uploaded. @throws COMMAND_INVALID
 */
export function readGroupFields(flags: GroupFlags): GroupFields {
  const { after, "after-any": any, "after-failure": failure } = flags;
  const gang = readGang(flags);
  if (gang === undefined) {
    refuseFlags(
      flags,
      ["nodes"],
      "requires --gang; for independent tasks, use --on-every-node or --array, and to choose a node, --tags node:NAME",
    );
  } else {
    const others = [...itemFlags, "max-parallel", "max-failures", "pack", "batch"] as const;
    refuseFlags(flags, others, "cannot be used with --gang, whose members all run at once");
  }
  const array = readArray(flags);
  return {
    ...(after && { after: readTasks("--after", after) }),
    ...(any && { afterAny: readTasks("--after-any", any) }),
    ...(failure && { afterFailure: readTasks("--after-failure", failure) }),
    ...(array && { array }),
    ...(gang !== undefined && { gang }),
  };
}

/** The size of the gang, if there is one. @throws COMMAND_INVALID */
export function readGang({ gang, nodes }: Pick<GroupFlags, "gang" | "nodes">): number | undefined {
  if (gang !== true) return undefined;
  if (nodes === undefined) throw usage("--gang requires --nodes, as in `--nodes 3 --gang`.");
  return readWholeNumber("--nodes", nodes, 1, limits.fanOutMax);
}

/** An empty value usually comes from a submission that failed, so the task must not run. */
function readTasks(flag: string, given: readonly string[]): string[] {
  // Newlines separate too, as in `--after "$(blanket ps -q)"`.
  const lists = given.map((text) => text.replaceAll("\n", ","));
  const broken = lists.find((text) => text.split(",").some((word) => word.trim() === ""));
  if (broken === undefined) return [...new Set(readList(lists))];
  throw invalidFlag(
    flag,
    broken,
    "a task is missing; pass ids, names or keys, separated by commas",
  );
}

function readArray(flags: GroupFlags): NewArray | undefined {
  const [first, second] = itemFlags.filter((name) => (flags[name] ?? false) !== false);
  if (second !== undefined) {
    throw usage(
      `--${first} and --${second} cannot be used together; an array has one list of items.`,
    );
  }
  if (first !== "each") refuseFlags(flags, ["upload-items", "each-format"], "requires --each");
  if (first === undefined) {
    const why = "requires --array, --matrix, --each, --each-data or --on-every-node";
    refuseFlags(flags, ["max-parallel", "max-failures", "pack", "batch"], why);
    return undefined;
  }
  if (flags.each === "-") refuseFlags(flags, ["stdin"], "and --each - cannot both read stdin");
  return { ...readItems(flags), ...readLimits(flags), ...readPack(flags), ...readBatch(flags) };
}

/** The format of the file of `--each`. @throws COMMAND_INVALID */
export function readEachFormat(flags: GroupFlags): ItemFormat {
  const { each = "", "each-format": given, "upload-items": isUploads } = flags;
  if (given === undefined) return isUploads === true ? "lines" : formatOfPath(each);
  if (given === "lines") return given;
  if (!["table", "csv", "tsv"].includes(given)) {
    throw invalidFlag("--each-format", given, "use lines or table");
  }
  refuseFlags(flags, ["upload-items"], "reads one path from each line, and cannot read a table");
  return "table";
}

function readItems(flags: GroupFlags): NewArray {
  if (flags.array !== undefined) return readRange(flags.array, flags);
  if (flags.matrix !== undefined) return { matrix: readMatrix(flags.matrix) };
  if (flags["each-data"] !== undefined) return { data: flags["each-data"] };
  return flags.each === undefined ? { everyNode: true } : {};
}

function readRange(text: string, flags: GroupFlags): NewArray {
  const percent = text.indexOf("%");
  if (percent < 0) return { range: text };
  refuseFlags(flags, ["max-parallel"], "and the % suffix of --array set the same limit; use one");
  const maxParallel = readLimit("the % suffix of --array", text.slice(percent + 1));
  return { range: text.slice(0, percent), maxParallel };
}

function readMatrix(axes: readonly string[]): Record<string, string[]> {
  const pairs = axes.map((axis) => {
    const equals = axis.indexOf("=");
    if (equals <= 0) throw invalidFlag("--matrix", axis, "use NAME=A,B");
    const values = axis
      .slice(equals + 1)
      .split(",")
      .map((value) => value.trim());
    if (values.includes("")) throw invalidFlag("--matrix", axis, "a value is empty; use NAME=A,B");
    return [axis.slice(0, equals), values] as const;
  });
  return namedAxes(pairs, (given, fault) => {
    const axis = axes.findLast((each) => each.startsWith(`${given}=`)) ?? given;
    throw invalidFlag("--matrix", axis, `the text before = ${fault}`);
  });
}

function readLimits({ "max-parallel": parallel, "max-failures": failures }: GroupFlags): NewArray {
  return {
    ...(parallel === undefined ? {} : { maxParallel: readLimit("--max-parallel", parallel) }),
    ...(failures === undefined ? {} : { maxFailures: readLimit("--max-failures", failures) }),
  };
}

function readPack({ pack: text }: GroupFlags): NewArray {
  if (text === undefined) return {};
  const pack = /^\d+$/.test(text) ? Number(text) : text;
  if (isPackSize(pack)) return { pack };
  throw invalidFlag("--pack", text, `use ${packSizes}`);
}

function readBatch(flags: GroupFlags): NewArray {
  if (flags.batch === undefined) return {};
  const items = flags["on-every-node"] ? { kind: "nodes" } : undefined;
  const conflict = batchConflict({ pack: flags.pack, items });
  if (conflict !== undefined) throw usage(conflict);
  return { batch: readWholeNumber("--batch", flags.batch, 1, limits.batchItemsMax) };
}

function readLimit(flag: string, text: string): number {
  return readWholeNumber(flag, text, 1, limits.arrayItemsMax);
}
