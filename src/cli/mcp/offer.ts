import { checked } from "../../contract/config/checked-table.ts";
import { propertyOf } from "../../contract/schema/relax.ts";
import { covers } from "../../core/access/scope.ts";
import { limits } from "../../core/limits.ts";
import { errorText } from "./advice.ts";
import { cluster } from "./cluster-tool.ts";
import { files } from "./files-tool.ts";
import { logs } from "./output-tools.ts";
import { submitTools, types } from "./submit-tools.ts";
import { cancel, list, show, why } from "./task-tools.ts";
import { type Call, type Image, refuse, shortened, type Tool } from "./tool.ts";

const readTools: readonly Tool[] = [list, show, why, logs, files, types];

export async function offeredTools(
  { client, directory }: Omit<Call, "signal">,
  isReadOnly: boolean,
): Promise<readonly Tool[]> {
  const caller = await client.whoami();
  // A restricted token can choose neither GPUs nor data sets.
  const reading = caller.types ? readTools : [...readTools, cluster];
  if (isReadOnly || !covers(caller.scope, "submit")) return reading;
  return [...reading, cancel, ...submitTools(caller, await client.taskTypes(), directory)];
}

interface Result {
  readonly text: string;
  readonly image?: Image;
  readonly isError: boolean;
}

/** A failure is a result too, so that the model sees it and can correct its call. */
export async function callTool(
  call: Call,
  isReadOnly: boolean,
  {
    name,
    arguments: given = {},
  }: { readonly name: string; readonly arguments?: object | undefined },
): Promise<Result> {
  const isCalled = (tool: Tool) => tool.name === name;
  try {
    const tool =
      readTools.find(isCalled) ??
      (await offeredTools(call, isReadOnly)).find(isCalled) ??
      refuse(`the tool ${name} does not exist, or is not allowed; list the tools again.`);
    const set = Object.fromEntries(
      Object.entries(given).filter(([key, value]) => !isFiller(tool, key, value)),
    );
    const input = checked(tool.inputSchema as never, set, {
      refuse: (_key, fault) => refuse(fault),
    });
    const result = await tool.run(call, input);
    if (typeof result !== "string") return { text: "", image: result, isError: false };
    return { text: shortened(result, limits.toolResultCharactersMax), isError: false };
  } catch (error) {
    return { text: shortened(errorText(error, given)), isError: true };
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
