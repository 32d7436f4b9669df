import { limits } from "../core/limits.ts";
import { linesOf, parseCrontab } from "./crontab.ts";

/** The last lines of the headers that distributions and tools write. */
const boilerplate = [
  /^(?:m|min|minute)\W+(?:h|hr|hour)\b/i,
  /^period\b.*\bdelay\b/i,
  /\b(?:ana)?cron(?:tab)?\(\d\)/,
  /^\(Cron(?:ie)? version /,
  /^These replace cron's entries/,
  /\bday of (?:the )?week\b.*\d/i,
  /\bdo not edit\b/i,
];

/** By line number: the first line of the comment directly above that line. */
export function titlesOf(crontab: string): ReadonlyMap<number, string> {
  const titles = new Map<number, string>();
  let title: string | undefined;
  for (const { line, text } of linesOf(crontab)) {
    const comment = /^\s*#+(.*)/s.exec(text)?.[1]?.trim();
    if (comment === undefined && title !== undefined) titles.set(line, title);
    if (!comment || isDisabled(comment) || boilerplate.some((header) => header.test(comment))) {
      title = undefined;
    } else if (/[\p{L}\p{N}]/u.test(comment)) title ??= tidy(comment);
  }
  return titles;
}

/** It counts anywhere in a comment: its value may be a secret, and titles are not masked. */
const assignment = /[\w"']\s*=(?![=>])/;

/** A variable, or a job of anacron or cron, that is commented out. */
function isDisabled(comment: string): boolean {
  if (assignment.test(comment) || /^(?:\d+\s+\d+\s|(?:\*\s*){5})/.test(comment)) return true;
  return parseCrontab(comment, "user").entries.length > 0;
}

function tidy(comment: string): string {
  const words = comment.split(/[\s\p{Cc}\p{Bidi_Control}]+/u);
  const text = words.filter((word) => !/^(?:[-=*]{2,}|#*)$/.test(word)).join(" ");
  return Array.from(text).slice(0, limits.scheduleTitleCharactersMax).join("").trim();
}
