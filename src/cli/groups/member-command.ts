import { posix } from "node:path";

import {
  expandLine,
  type Fill,
  fillable,
  joinWords,
} from "../../core/group/command/item-placeholder.ts";
import type { Item } from "../../core/group/items.ts";
import { shellWord } from "../../core/shell-word.ts";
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
  };
  const valueOf = (form: string) => values[form] ?? variables[form.slice(2, -1)] ?? "";
  const fill: Fill = (form, place) => {
    if (place === "single") return valueOf(form).replaceAll("'", `'\\''`);
    if (place === "double") return valueOf(form).replaceAll(/["$`\\]/g, "\\$&");
    return ["backslash", "dollar", "comment"].includes(place) ? form : shellWord(valueOf(form));
  };
  const shown = joinWords(
    words,
    (word) => shellWord(word.replaceAll(new RegExp(fillable, "g"), valueOf)),
    (line) => (line.trim() === "{}" ? text : expandLine(line, fill)),
  );
  return words.some((word) => fillable.test(word)) ? shown : `${shown}  # ${harmless(text)}`;
}
