import type { NewTask } from "../../client/submit.ts";
import { inlineItems, numbered, parseRanges, plainItem } from "../../core/group/inline-items.ts";
import type { Items } from "../../core/group/items.ts";
import { counted } from "../../present/count.ts";
import { asJson } from "../actions/submit.ts";
import { print, say } from "../terminal/terminal.ts";
import type { EachFile } from "./each-file.ts";
import { shellLineFor, typedLine } from "./item-placeholder.ts";
import { checkItemFiles } from "./upload-items.ts";

const commandsShownMax = 10;

type Fields = Pick<NewTask, "array" | "gang">;

/** `count` is null if it depends on the nodes. `words` have the marks of `markColumns`. */
export function plannedCommands(
  words: readonly string[],
  { array, gang }: Fields,
  file?: EachFile,
): { readonly count: number | null; readonly commands: readonly string[] } {
  const items = itemsOf(array, file);
  if (items === undefined) {
    return { count: array ? null : (gang ?? 1), commands: [typedLine(words)] };
  }
  const length = Math.min(items.count, commandsShownMax);
  const commands = Array.from({ length }, (_unused, position) =>
    shellLineFor(words, items.at(position), items.indexAt(position)),
  );
  return { count: items.count, commands };
}

export async function printPlanned(
  planned: ReturnType<typeof plannedCommands>,
  isJson: boolean,
): Promise<void> {
  if (isJson) return print(asJson(planned));
  const { count, commands } = planned;
  await print(commands.map((line) => `${line}\n`).join(""));
  const size = count === null ? "one command on each node" : counted(count, "command");
  const isCut = commands.length === commandsShownMax && count !== commandsShownMax;
  const shown = isCut ? `, of which these are the first ${commandsShownMax}` : "";
  say(`would run ${size}${shown}; nothing was submitted`);
}

function itemsOf(array: Fields["array"], file?: EachFile): Items | undefined {
  if (file?.isUploads === true) {
    const paths = Array.from({ length: file.items.count }, (_unused, at) => file.items.at(at).text);
    const files = checkItemFiles(paths, [], Infinity);
    return numbered(files.length, (at) => plainItem(files[at]?.destination ?? ""));
  }
  if (array?.range !== undefined) {
    return inlineItems({ kind: "range", ranges: parseRanges(array.range) });
  }
  if (array?.matrix === undefined) return file?.items;
  const axes = Object.entries(array.matrix).map(([name, values]) => ({
    name,
    values: values.map(String),
  }));
  return inlineItems({ kind: "matrix", axes });
}
