import { expect, it } from "vitest";

import { leftOutText, nothingText } from "../../../src/web/pages/tasks/bulk.ts";
import { spansOf } from "../../../src/web/ui/code-spans.ts";

it("shows a message's commands as code, and everything else as text", () => {
  expect(spansOf("<b>run</b> `blanket ls <x>`.")).toEqual([
    { text: "<b>run</b> ", isCode: false },
    { text: "blanket ls <x>", isCode: true },
    { text: ".", isCode: false },
  ]);
  for (const text of ["one ` alone", "empty ``", "two `\nlines`"])
    expect(spansOf(text)).toEqual([{ text, isCode: false }]);
});

it("says in whole sentences why a bulk action leaves tasks out", () => {
  const asked = { verb: "retry", filter: [], isOwnOnly: false } as const;
  expect(nothingText(asked, 3)).toMatch(/^None of these 3 tasks can be retried\. .* only once\./);
  expect(nothingText(asked, 1)).toMatch(/^This task cannot be retried\./);
  expect(leftOutText({ ...asked, isOwnOnly: true }, 1)).toMatch(
    /^1 task is left out\..* own tasks/,
  );
});
