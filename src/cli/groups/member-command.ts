import { posix } from "node:path";

import { itemsOfMember } from "../../core/group/batch/layout.ts";
import {
  batchIndexMark,
  expandLine,
  itemsMark,
  type Fill,
  fillable,
  joinWords,
} from "../../core/group/command/item-placeholder.ts";
import type { Item } from "../../core/group/items.ts";
import { shellWord } from "../../core/shell-word.ts";
import { itemsLabel } from "../../core/spec/batch.ts";
import { harmless } from "../../present/harmless.ts";

/** The command of one member with its values written out. For display only. */
export function shellLineFor(words: readonly string[], item: Item, index: number): string {
  const { text, variables } = item;
  const name = text.slice(text.lastIndexOf("/") + 1);
  const values: Readonly<Record<string, string>> = {
    "{}": text,
    "{.}": text.replace(/\.[^./]*$/, ""),
    "{/}": name,
    "{//}": posix.dirname(text),
    "{/.}": name.replace(/\.[^.]*$/, ""),
    "{#}": String(index),
    [batchIndexMark]: String(index),
  };
  const valueOf = (form: string) => values[form] ?? variables[form.slice(2, -1)] ?? "";
  const allItems = itemsOfMember(item)
    .map((each) => shellWord(each.text))
    .join(" ");
  const fill: Fill = (form, place) => {
    if (form === itemsMark) return allItems;
    if (place === "single") return valueOf(form).replaceAll("'", `'\\''`);
    if (place === "double") return valueOf(form).replaceAll(/["$`\\]/g, "\\$&");
    return ["backslash", "dollar", "comment"].includes(place) ? form : shellWord(valueOf(form));
  };
  const shown = joinWords(
    words,
    (word) =>
      word === itemsMark
        ? allItems
        : shellWord(word.replaceAll(new RegExp(fillable, "g"), valueOf)),
    (line) => (line.trim() === "{}" ? text : expandLine(line, fill)),
  );
  return words.some((word) => fillable.test(word))
    ? shown
    : `${shown}  # ${harmless(itemsLabel(text, item.batch?.length))}`;
}
