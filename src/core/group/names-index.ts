import type { Step, TaskType } from "../task-type/task-type.ts";

const name = "BLANKET_INDEX";
/** .NET and PowerShell keep their text in UTF-16. */
const wideName = name.split("").join("\0");

/**
 * Whether any key of the step, of the type that it runs or of a nested step names `BLANKET_INDEX`.
 * A type that `typeOf` does not know may name it.
 */
export function namesIndex(step: Step, typeOf: (type: string) => TaskType | undefined): boolean {
  if (hasIndex(step)) return true;
  if (step.work.kind === "inline") return false;
  const type = typeOf(step.work.name);
  if (type === undefined || hasIndex(type)) return true;
  return type.steps?.some((nested) => namesIndex(nested, typeOf)) === true;
}

export function hasIndex(definition: object): boolean {
  return JSON.stringify(definition).includes(name);
}

/** Like `hasIndex`, for a file of any kind. A compiled program has the name too. */
export async function hasIndexIn(chunks: AsyncIterable<Uint8Array>): Promise<boolean> {
  const bytewise = new TextDecoder("latin1");
  let text = "";
  for await (const chunk of chunks) {
    text = text.slice(-wideName.length) + bytewise.decode(chunk);
    if (text.includes(name) || text.includes(wideName)) return true;
  }
  return false;
}

/** Whether the file may hold programs in compressed form, which hides the name. */
export function isArchive(path: string): boolean {
  return /\.(?:zip|7z|jar|war|whl|egg|pyz|pex|sif|appimage|t[gx]z|tar\.\w+)$/i.test(path);
}
