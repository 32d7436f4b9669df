import type { Client } from "../../client/client.ts";
import { checked } from "../../contract/config/checked-table.ts";
import { propertyOf } from "../../contract/schema/relax.ts";
import { covers } from "../../core/access/scope.ts";
import { BlanketError } from "../../core/errors.ts";
import { limits } from "../../core/limits.ts";
import { files, logs } from "./output-tools.ts";
import { submitTools, types } from "./submit-tools.ts";
import { cancel, list, show, why } from "./task-tools.ts";
import { type Call, refuse, shortened, type Tool } from "./tool.ts";

const readTools: readonly Tool[] = [list, show, why, logs, files, types];

export async function offeredTools(client: Client, isReadOnly: boolean): Promise<readonly Tool[]> {
  const caller = await client.whoami();
  if (isReadOnly || !covers(caller.scope, "submit")) return readTools;
  return [...readTools, cancel, ...submitTools(caller, await client.taskTypes())];
}

/** A failure is a result too, so that the model sees it and can correct its call. */
export async function callTool(
  call: Call,
  isReadOnly: boolean,
  {
    name,
    arguments: given = {},
  }: { readonly name: string; readonly arguments?: object | undefined },
): Promise<{ readonly text: string; readonly isError: boolean }> {
  const isCalled = (tool: Tool) => tool.name === name;
  try {
    const tool =
      readTools.find(isCalled) ??
      (await offeredTools(call.client, isReadOnly)).find(isCalled) ??
      refuse(`the tool ${name} does not exist, or is not allowed; list the tools again.`);
    const set = Object.fromEntries(
      Object.entries(given).filter(([key, value]) => !isFiller(tool, key, value)),
    );
    const input = checked(tool.inputSchema as never, set, {
      refuse: (_key, fault) => refuse(fault),
    });
    const text = await tool.run(call, input);
    return { text: shortened(text, limits.toolResultCharactersMax), isError: false };
  } catch (error) {
    const text = error instanceof BlanketError ? `${error.code}: ${error.message}` : String(error);
    return { text: shortened(text), isError: true };
  }
}

/** Many models send an empty value for each argument that they do not use. */
function isFiller({ inputSchema, takesVariables }: Tool, key: string, value: unknown): boolean {
  if (value === null) return true;
  const type = propertyOf(inputSchema, key)?.type;
  if (type === undefined) return false;
  if (Array.isArray(value)) return value.every((item) => item === "");
  if (typeof value === "object") return Object.keys(value).length === 0;
  if (takesVariables) return value === "" && type !== "string";
  return type === "integer" || type === "boolean" ? Number(value) === 0 : value === "";
}
