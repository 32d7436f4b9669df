import { BlanketError } from "../../../core/errors.ts";
import type { Definitions } from "../../../core/task-type/applied.ts";
import type { TaskTypeView } from "../../../core/task-type/type-view.ts";
import { request } from "../../api/request.ts";
import { documentOf, tomlOf } from "./document.ts";

const template = `description = "Greets someone"
timeout = "10m"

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
  /** The path of the node's file, if there is no cluster type yet. */
  readonly file?: string;
}

/** `path` is the type's REST path. @throws TYPE_NOT_FOUND */
export async function loadOrigin(name: string, path: string, signal: AbortSignal): Promise<Origin> {
  const { types } = await request<Definitions>("/export/definitions", { signal });
  const stored = types.find((type) => type.name === name);
  if (stored !== undefined) return { text: stored.toml, stored };
  const type = await request<TaskTypeView>(path, { signal });
  if (type.source !== "cluster") return { text: tomlOf(documentOf(type)), file: type.configFile };
  // Editing its masked keys would drop its comments and included files.
  throw new BlanketError("TASK_UNDECIDED", `This node has not received ${name} yet.`);
}

export const newOrigin: Origin = { text: template };
