import { BlanketError } from "../../../core/errors.ts";
import type { Definitions } from "../../../core/named/applied-type.ts";
import { api } from "../../api/request.ts";
import { documentOf, tomlOf } from "./document.ts";

const template = `description = "Greets someone"

command = '''
echo "Hello, $NAME"
'''

[[environment.default]]
name = "NAME"
value = "world"
description = "Who to greet"
`;

/** What the editor starts from. */
export interface Origin {
  readonly text: string;
  /** The cluster type, unmasked and with its included files. */
  readonly stored?: Definitions["types"][number];
  /** Null if there is no cluster type. */
  readonly revision: number | null;
  /** The path of the node's file, if there is no cluster type yet. */
  readonly file?: string;
}

/** @throws TYPE_NOT_FOUND */
export async function loadOrigin(name: string, signal: AbortSignal): Promise<Origin> {
  const { types, typeRevisions } = await api("GET /export/definitions", {}, undefined, { signal });
  const stored = types.find((type) => type.name === name);
  if (stored !== undefined)
    return { text: stored.toml, stored, revision: typeRevisions?.[name] ?? null };
  const type = await api("GET /task_type/:name", { name }, undefined, { signal });
  if (type.source !== "cluster")
    return { text: tomlOf(documentOf(type)), file: type.configFile, revision: null };
  // Editing its masked keys would drop its comments and included files.
  throw new BlanketError(
    "TASK_UNDECIDED",
    `${name} cannot be edited on this node yet. Try again in a moment.`,
  );
}

export const newOrigin: Origin = { text: template, revision: null };
