import type { Client } from "../../client/client.ts";
import type { NewTask } from "../../client/submit.ts";
import { describeDoubt, doubtedHeading, listDoubt, usesOf } from "../../core/group/item-doubts.ts";
import type { Heading, ItemTable } from "../../core/group/item-table.ts";
import type { Items } from "../../core/group/items.ts";
import { inputRulesOf } from "../../core/rights/restriction.ts";
import { isSubmittedType } from "../../core/spec/submitted-file.ts";
import { harmless } from "../../present/harmless.ts";
import { invalidFlag, usage } from "../flags/read-flag.ts";
import { fit } from "../present/width.ts";

/** Variables that the shell or the dynamic loader acts on, or that the shell overwrites. */
const shellVariable =
  /^(?:PATH|HOME|IFS|ENV|BASH_ENV|BASHOPTS|SHELLOPTS|SHELL|CDPATH|GLOBIGNORE|PS4|PWD|OLDPWD|TMPDIR|UID|EUID|PPID|GROUPS|RANDOM|SECONDS|LINENO|LD_(?:PRELOAD|LIBRARY_PATH|AUDIT))$/;

const cellColumnsMax = 40;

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

/** Refuses a file that does not seem to have the format of its name. @throws COMMAND_INVALID */
export async function checkFormat(
  client: Pick<Client, "taskType">,
  { type, environment }: Pick<NewTask, "type" | "environment">,
  { name, items, table }: { name: string; items: Items; table: ItemTable | undefined },
  typeDocument?: unknown,
): Promise<void> {
  const asLines = "pass --each-format lines if each line is an item";
  if (table === undefined) {
    const doubt = listDoubt(items, name);
    if (doubt !== undefined) throw usage(harmless(`${doubt}, or ${asLines}.`));
    return;
  }
  // A dry run of `run` needs no node, and its command is in the environment.
  const document = type === "bash_task" ? {} : (typeDocument ?? (await client.taskType(type)));
  const heading = doubtedHeading(table, usesOf(document, environment));
  if (heading === undefined) return;
  const doubt = describeDoubt(heading, name);
  throw usage(harmless(`${doubt}; ${asLines}, or --each-format table if it is the header.`));
}
