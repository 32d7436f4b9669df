import { type LeftOut, type Manifest, omitted } from "../../core/backup/backup.ts";
import { BlanketError } from "../../core/errors.ts";
import { counted, countText } from "../../present/count.ts";
import { harmless } from "../../present/harmless.ts";
import { say } from "../terminal/terminal.ts";

const nouns = {
  type: "cluster type",
  schedule: "schedule",
  pool: "pool",
  pause: "paused type",
  token: "access token",
  secret: "secret",
  "data-set": "data set",
  "data-version": "data set version",
  blob: "stored file",
  results: "tarball",
};

/** For example "12 tasks (2 unfinished), 1 schedule". */
export function contentsText({ counts }: Manifest): string {
  const { task = 0, unfinished = 0 } = counts;
  const others = Object.entries(nouns).flatMap(([kind, noun]) =>
    counts[kind] ? counted(counts[kind], noun) : [],
  );
  return [`${counted(task, "task")} (${countText(unfinished)} unfinished)`, ...others].join(", ");
}

function sayLeftOut(leftOut: readonly LeftOut[]): void {
  for (const [title, isMissing] of [
    ["Left out:", false],
    ["Missing:", true],
  ] as const) {
    const some = leftOut.filter((each) => each.isMissing === isMissing);
    if (some.length > 0) say(title);
    for (const { what } of some) say(harmless(`  ${what}`));
  }
}

/** Lists what was left out. @throws DOWNLOAD_FAILED with `message` if any of it is missing data */
export function reportLeftOut(leftOut: readonly LeftOut[], message: string): void {
  sayLeftOut(leftOut);
  const count = leftOut.filter(({ isMissing }) => isMissing).length;
  if (count > 0) throw new BlanketError("DOWNLOAD_FAILED", message, { missing: count });
}

/** An export moves tasks and definitions, and never has these. */
export function sayNotExported(hasDirectory: boolean): void {
  const all = [
    "access tokens and secrets",
    "data sets",
    "unfinished groups, and tasks that wait for others",
    "the uploads of ended tasks",
    ...(hasDirectory
      ? ["which schedules were paused"]
      : ["all files, cluster types and schedules"]),
  ];
  sayLeftOut(all.map(omitted));
  say("To save a whole cluster, use `blanket backup`.");
}
