import type { Client } from "../../client/client.ts";
import type { NewTask } from "../../client/submit.ts";
import { batched } from "../../core/group/batch/layout.ts";
import { assertBatchesHideNothing } from "../../core/group/batch/refusals.ts";
import {
  describeComments,
  isComment,
  runsItemAsCommand,
} from "../../core/group/command/command-list.ts";
import {
  batchIndexMark,
  itemsMark,
  shellLineWithItem,
  typedLine,
} from "../../core/group/command/item-placeholder.ts";
import { inlineItems, numbered, parseRanges, plainItem } from "../../core/group/inline-items.ts";
import type { Items } from "../../core/group/items.ts";
import { counted } from "../../present/count.ts";
import { harmless } from "../../present/harmless.ts";
import { asJson } from "../actions/submit.ts";
import { print, say } from "../terminal/terminal.ts";
import type { EachFile } from "./each-file.ts";
import { shellLineFor } from "./member-command.ts";
import { checkItemFiles } from "./upload-items.ts";

const commandsShownMax = 10;

type Fields = Pick<NewTask, "array" | "gang">;

interface Planned {
  /** Null if it depends on the nodes. */
  readonly count: number | null;
  readonly commands: readonly string[];
  readonly skippedComments?: number;
}

/** `words` have the marks of `markColumns`. */
export function plannedCommands(
  words: readonly string[],
  { array, gang }: Fields,
  file?: EachFile,
): Planned {
  const singles = itemsOf(array, file);
  if (array?.batch) assertBatchesHideNothing(singles);
  const given = singles && array?.batch ? batched(singles, array.batch) : singles;
  if (given === undefined) {
    return { count: array ? null : (gang ?? 1), commands: [typedLine(words)] };
  }
  const isList = file !== undefined && file.table === undefined && !file.isUploads;
  const items =
    isList && runsItemAsCommand(shellLineWithItem(words, false)) ? commandsIn(given) : given;
  const length = Math.min(items.count, commandsShownMax);
  const commands = Array.from({ length }, (_unused, position) =>
    shellLineFor(words, items.at(position), items.indexAt(position)),
  );
  const skippedComments = given.count - items.count;
  return { count: items.count, commands, ...(skippedComments > 0 && { skippedComments }) };
}

/** Only the node knows the files of a data set. It names the first of each batch. */
export async function plannedOnData(
  client: Client,
  task: NewTask,
  words: readonly string[],
): Promise<Planned> {
  const { stdin: _upload, ...plain } = task;
  const { count = null, items = [] } = (await client.previewSubmission(plain)).steps[0] ?? {};
  const commands = items.map((item, position) =>
    task.array?.batch === undefined
      ? shellLineFor(words, plainItem(item), position + 1)
      : batchLine(words, item, position + 1),
  );
  return { count, commands };
}

function batchLine(words: readonly string[], items: string, index: number): string {
  const typed = words.map((word) =>
    word.replaceAll(itemsMark, "{}").replaceAll(batchIndexMark, String(index)),
  );
  return `${typedLine(typed)}  # ${harmless(items)}`;
}

/** As the node will store them. */
function commandsIn(items: Items): Items {
  const lines = Array.from({ length: items.count }, (_unused, at) => items.at(at).text);
  return inlineItems({ kind: "list", items: lines.filter((line) => !isComment(line)) });
}

export async function printPlanned(planned: Planned, isJson: boolean): Promise<void> {
  if (isJson) return print(asJson(planned));
  const { count, commands, skippedComments } = planned;
  await print(commands.map((line) => `${line}\n`).join(""));
  if (skippedComments !== undefined) say(describeComments(skippedComments));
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
