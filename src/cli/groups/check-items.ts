import type { Client } from "../../client/client.ts";
import type { NewTask } from "../../client/submit.ts";
import { inputRulesOf } from "../../core/access/restriction.ts";
import { formatOfPath, readItemFile } from "../../core/group/item-file.ts";
import { readTable, type Heading } from "../../core/group/item-table.ts";
import { decodeItemText } from "../../core/group/item-text.ts";
import { harmless } from "../../present/harmless.ts";
import { invalidFlag } from "../flags/read-flag.ts";
import { fit } from "../present/width.ts";

/** Variables that the shell or the dynamic loader acts on, or that the shell overwrites. */
const shellVariable =
  /^(?:PATH|HOME|IFS|ENV|BASH_ENV|BASHOPTS|SHELLOPTS|SHELL|CDPATH|GLOBIGNORE|PS4|PWD|OLDPWD|TMPDIR|UID|EUID|PPID|GROUPS|RANDOM|SECONDS|LINENO|LD_(?:PRELOAD|LIBRARY_PATH|AUDIT))$/;

const cellColumnsMax = 40;

/**
 * Reads the file of `--each` as the node will, so that errors have the user's name for it. Returns
 * a line that names the variables if it is a table. @throws FIELD_INVALID, COMMAND_INVALID
 */
export async function checkItems(
  client: Pick<Client, "taskType">,
  task: Pick<NewTask, "type" | "environment">,
  bytes: Uint8Array,
  fileName: string,
): Promise<string | undefined> {
  if (formatOfPath(fileName) === "lines") return void readItemFile(bytes, "lines", fileName);
  const { headings } = readTable(decodeItemText(bytes, fileName));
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
  if (risky.length === 0) return undefined;
  const view = await client.taskType(type);
  // The node refuses an invalid type with a better message.
  if (!view.valid) return undefined;
  const { variables } = inputRulesOf(type, view);
  return risky.find((name) => variables.every((declared) => declared.name !== name));
}

function label({ name, cell }: Heading): string {
  return name === cell ? name : `${name} (from ${JSON.stringify(fit(cell, cellColumnsMax))})`;
}
