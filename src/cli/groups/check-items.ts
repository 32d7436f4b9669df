import type { Client } from "../../client/client.ts";
import type { NewTask } from "../../client/submit.ts";
import { isJsonArray } from "../../core/group/item-file.ts";
import type { Heading, ItemTable } from "../../core/group/item-table.ts";
import type { Items } from "../../core/group/items.ts";
import { inputRulesOf } from "../../core/rights/restriction.ts";
import { isSubmittedType } from "../../core/spec/submitted-file.ts";
import { harmless } from "../../present/harmless.ts";
import { invalidFlag } from "../flags/read-flag.ts";
import { fit } from "../present/width.ts";

/** Variables that the shell or the dynamic loader acts on, or that the shell overwrites. */
const shellVariable =
  /^(?:PATH|HOME|IFS|ENV|BASH_ENV|BASHOPTS|SHELLOPTS|SHELL|CDPATH|GLOBIGNORE|PS4|PWD|OLDPWD|TMPDIR|UID|EUID|PPID|GROUPS|RANDOM|SECONDS|LINENO|LD_(?:PRELOAD|LIBRARY_PATH|AUDIT))$/;

const cellColumnsMax = 40;

/** Enough lines to tell a table from a list. */
const linesComparedMax = 20;

/** Returns a line that names the variables of a table. @throws COMMAND_INVALID */
export async function checkItems(
  client: Pick<Client, "taskType">,
  task: Pick<NewTask, "type" | "environment">,
  { headings }: ItemTable,
  fileName: string,
): Promise<string | undefined> {
  const harmful = await harmfulColumn(
    client,
    task,
    headings.map(({ name }) => name),
  );
  if (harmful !== undefined) {
    const advice = `its column ${harmful} would set the variable ${harmful}, which the command depends on; rename the column, for example to ITEM_${harmful}`;
    throw invalidFlag("--each", fileName, advice);
  }
  if (headings.length === 0) return undefined;
  return harmless(`variables from the first row of ${fileName}: ${headings.map(label).join(", ")}`);
}

async function harmfulColumn(
  client: Pick<Client, "taskType">,
  { type, environment = {} }: Pick<NewTask, "type" | "environment">,
  names: readonly string[],
): Promise<string | undefined> {
  // `run` keeps the command in this variable.
  const command = "DEFAULT_COMMAND";
  if (names.includes(command) && Object.hasOwn(environment, command)) return command;
  const risky = names.filter((name) => shellVariable.test(name));
  if (risky.length === 0 || isSubmittedType(type)) return risky[0];
  const view = await client.taskType(type);
  // The node refuses an invalid type with a better message.
  if (!view.valid) return undefined;
  const { variables } = inputRulesOf(type, view);
  return risky.find((name) => variables.every((declared) => declared.name !== name));
}

function label({ name, cell }: Heading): string {
  return name === cell ? name : `${name} (from ${JSON.stringify(fit(cell, cellColumnsMax))})`;
}

/** Says so if a file does not seem to have the format that its name gives it. */
export function formatWarning(
  items: Items,
  table: ItemTable | undefined,
  fileName: string,
): string | undefined {
  if (table !== undefined) return headerWarning(table, fileName);
  if (items.count === 0) return undefined;
  const length = Math.min(items.count, linesComparedMax);
  const lines = Array.from({ length }, (_unused, position) => items.at(position).text);
  const otherwise = "or pass --each-format lines if each line is an item";
  if (isJsonArray(items)) {
    return `${fileName} looks like a JSON array, but is read line by line; convert it with jq -r '.[]', ${otherwise}`;
  }
  if (!isTable(lines)) return undefined;
  return `${fileName} looks like a table, but is read line by line, including its header; pass --each-format table, ${otherwise}`;
}

function isTable([header = "", ...rows]: readonly string[]): boolean {
  return ["\t", ",", ";"].some((separator) => {
    const cellsOf = (line: string) => line.replaceAll(/"[^"]*"/g, "_").split(separator);
    const cells = cellsOf(header);
    const isHeader =
      cells.length > 1 && cells.every((cell) => /^\p{L}[\p{L}\w -]*$|^_$/u.test(cell));
    return isHeader && rows.length > 0 && rows.every((row) => cellsOf(row).length === cells.length);
  });
}

function headerWarning(table: ItemTable, fileName: string): string | undefined {
  const first = table.count > 0 ? table.at(0).variables : undefined;
  const value = table.headings.find(({ name, cell }) => {
    const shape = shapeOf(cell);
    return shape !== undefined && shape === shapeOf(first?.[name] ?? cell);
  });
  if (value === undefined) return undefined;
  const shown = JSON.stringify(fit(value.cell, cellColumnsMax));
  return `the first row of ${fileName} is the header and does not run, but ${shown} looks like a value; add a header or pass --each-format lines, or pass --each-format table if it is one`;
}

/** The kind of value that a cell has, or undefined for plain text. */
function shapeOf(cell: string): string | undefined {
  if (/^-?[\d.]+$/.test(cell)) return "number";
  if (/^\S*\/\S+$/.test(cell)) return "path";
  return (
    /\.[a-z]\w{0,4}$/i.exec(cell)?.[0] ??
    (/\d/.test(cell) ? cell.replaceAll(/\d+/g, "0") : undefined)
  );
}
