import { expect, test } from "vitest";

import { mergeAction, type Versions } from "../../../src/core/output/merge-action.ts";

const changes = ["untouched", "touched", "changed"] as const;
const all: readonly Versions[] = changes.flatMap((task) =>
  changes.flatMap((user) =>
    (["absent", "same", "different"] as const).flatMap((local) =>
      (["no", "earlier", "meanwhile"] as const).flatMap((downloaded) =>
        [true, false].map((isInPlace) => ({ task, user, local, downloaded, isInPlace })),
      ),
    ),
  ),
);
const actionsIf = (isCase: (versions: Versions) => boolean) =>
  [...new Set(all.filter(isCase).map(mergeAction))].toSorted();

test("an input that the task did not change never replaces or brings back a file", () => {
  expect(actionsIf(({ task }) => task === "untouched")).toEqual(["keep"]);
  expect(actionsIf(({ task }) => task === "touched")).toEqual(["keep", "update"]);
});

test("the user's change keeps its name and its time", () => {
  const isUsers = ({ user, downloaded }: Versions) => user === "changed" && downloaded === "no";
  expect(actionsIf(isUsers)).toEqual(["conflict", "keep"]);
});

test("only an earlier result in place is replaced without a backup", () => {
  const isDisposable = (one: Versions) => one.isInPlace && one.downloaded === "earlier";
  expect(actionsIf(isDisposable)).toContain("replace");
  expect(actionsIf((one) => !isDisposable(one))).not.toContain("replace");
});

test("a change by the task is never dropped", () => {
  const isNews = ({ task, local }: Versions) => task === "changed" && local !== "same";
  expect(actionsIf(isNews)).toEqual(["add", "back-up", "conflict", "replace"]);
});
