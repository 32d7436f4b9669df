import { expect, test } from "vitest";

import { renderTask } from "../../../../src/cli/present/show-task.ts";
import { shownTask } from "../../../support/shown.ts";

function shown(submittedBy: string): string {
  return renderTask(shownTask({ owner: "ada", account: "ada", submittedBy }), {
    now: 0,
    colour: false,
  });
}

test("a person's task names the token that created it, but not `local`", () => {
  expect(shown("local")).not.toContain("by local");
  expect(shown("laptop")).toContain("ago by laptop");
});
