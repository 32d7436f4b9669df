import { expect, test } from "vitest";

import { checkItems } from "../../../../src/cli/groups/check-items.ts";
import { itemRow } from "../../../../src/cli/groups/download.ts";
import { readGroupFields, type GroupFlags } from "../../../../src/cli/groups/flags.ts";
import { habitWarnings } from "../../../../src/cli/groups/habits.ts";
import { stepWarnings } from "../../../../src/cli/groups/step-warnings.ts";
import { cancelledSentence } from "../../../../src/cli/present/sentence.ts";
import { renderWhy } from "../../../../src/cli/present/why.ts";
import { stepShapeProblems } from "../../../../src/contract/task-type/step-schema.ts";
import type { GroupView } from "../../../../src/core/group/view.ts";
import type { Why } from "../../../../src/core/placement/explanation.ts";
import type { TaskTypeView } from "../../../../src/core/task-type/type-view.ts";
import { shownTask } from "../../../support/shown.ts";

function warned(flags: GroupFlags, line: string, fields: object = {}): string {
  return habitWarnings({ ...readGroupFields(flags), ...fields }, flags, line.split(" ")).join("\n");
}

test.each<[GroupFlags, string, RegExp]>([
  [{ each: "list" }, "gzip", /not appended/],
  [{ array: "1-3" }, "gzip", /not appended/],
  [{ array: "01-03" }, "echo {}", /01 becomes 1.*%02d/],
  [{}, "gzip ::: a b", /--each/],
  [{}, "parallel gzip ::: a b", /^$/],
  [{ each: "rows.csv" }, "report", /^$/],
  [{ each: "-" }, "echo {/.}", /^$/],
  [{ array: "0-100:5" }, "echo $BLANKET_INDEX", /^$/],
])("%j with %j warns %s", (flags, line, expected) => {
  expect(warned(flags, line)).toMatch(expected);
});

test("a placeholder that would not mean the item is reported", () => {
  const flags = { array: "5-9" };
  expect(warned(flags, "echo {}", { environment: { A: "{}.txt" } })).toContain("-e A");
  expect(() => warned(flags, "echo {}", { outputs: ["{}.png"] })).toThrow("use *");
  expect(() => warned(flags, "echo {#}")).toThrow("use {}");
});

function checked(text: string, environment: object = {}, name = "my.csv") {
  const taskType = async () => ({ valid: true, environment }) as unknown as TaskTypeView;
  return checkItems({ taskType }, { type: "t" }, Buffer.from(text), name);
}

test("a file of items is checked under its own name", async () => {
  await expect(checked("a,b\n1,2,3\n")).rejects.toThrow("line 2 of my.csv");
  await expect(checked("x".repeat(200_000), {}, "stdin")).rejects.toThrow("line 1 of stdin");
  expect(await checked("id,First Name\n")).toContain('id, First_Name (from "First Name")');
});

test("a column may set PATH only if the type declares it", async () => {
  await expect(checked("PATH\n/a\n")).rejects.toThrow("rename the column");
  expect(await checked("PATH\n/a\n", { required: [{ name: "PATH" }] })).toContain("PATH");
});

test("likely mistakes in steps are reported", () => {
  const steps = {
    a: { type: "nosuch" },
    b: { type: "known" },
    c: { array: "1-2", command: "echo {}" },
    d: { array: "1-2", command: "find . -exec rm {} +" },
    e: { command: "echo {}" },
  };
  expect(stepWarnings("w", steps, ["known"]).join("\n")).toMatch(/^the step a .*\nthe step c .*$/);
  expect(stepShapeProblems({ a: { retries: 2 } })[0]?.message).toContain("did you mean retry?");
});

test("a HELD member is given up, and then retried through its group", () => {
  const task = shownTask({ id: "member00", parent: "group000", state: "HELD" });
  const why = { task, summary: "", nodes: [], tagsToRun: null } as Why;
  const text = renderWhy(why, { columns: undefined, colour: false, now: 0 });
  expect(text).toMatch(/cancel --force member00\n.*retry group000\n$/);
  expect(text).not.toContain("retry --force");
});

test("the cancel of a group that is still open is pending", () => {
  const group = { kind: "array", total: 1, running: 1 } as GroupView;
  const task = shownTask({ group, state: "RUNNING", reason: "cancelling: vm is unreachable" });
  expect(cancelledSentence(task, 0)).toMatch(/pending: vm is unreachable .*cancel --force/);
});

test("an item stays in its cell of items.tsv", () => {
  const task = shownTask({ state: "ERROR", item: "a\tb\n\\n\u001B" });
  expect(itemRow({ task, path: ["s", "1"] })).toBe("s/1\tERROR\ta\\tb\\n\\\\n\\u001b\n");
});
