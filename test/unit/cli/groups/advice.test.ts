import { expect, test } from "vitest";

import { checkItems, formatWarning } from "../../../../src/cli/groups/check-items.ts";
import { readGroupFields, type GroupFlags } from "../../../../src/cli/groups/flags.ts";
import { columnWarnings, habitWarnings } from "../../../../src/cli/groups/habits.ts";
import { cancelledSentence } from "../../../../src/cli/present/sentence.ts";
import { renderWhy } from "../../../../src/cli/present/why.ts";
import { itemRow } from "../../../../src/client/files/download.ts";
import { stepShapeProblems } from "../../../../src/contract/task-type/step-schema.ts";
import { formatOfPath, readItemFile } from "../../../../src/core/group/item-file.ts";
import { readTable } from "../../../../src/core/group/item-table.ts";
import { decodeItemText } from "../../../../src/core/group/item-text.ts";
import type { Why } from "../../../../src/core/placement/explanation.ts";
import type { TaskTypeView } from "../../../../src/core/task-type/type-view.ts";
import type { GroupView } from "../../../../src/core/task/group-view.ts";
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
  expect(() => warned({ ...flags, cwd: "/srv/{}" }, "make")).toThrow("cd {}");
  expect(() => warned(flags, "echo {#}")).toThrow("use {}");
});

const tableOf = (text: string, name: string) => readTable(decodeItemText(Buffer.from(text), name));

async function checked(text: string, environment: object = {}, name = "my.csv") {
  const taskType = async () => ({ valid: true, environment }) as unknown as TaskTypeView;
  return checkItems({ taskType }, { type: "t" }, tableOf(text, name), name);
}

test("a file of items is checked under its own name", async () => {
  await expect(checked("a,b\n1,2,3\n")).rejects.toThrow("line 2 of my.csv");
  await expect(checked("x".repeat(200_000), {}, "stdin")).rejects.toThrow("line 1 of stdin");
  expect(await checked("id,First Name\n")).toContain('id, First_Name (from "First Name")');
});

test.each([
  ["stdin", 'id,First Name\n1,"a,b"\n', /like a table/],
  ["a.txt", "src\tdst\na\tb\n", /like a table/],
  ["a.txt", "a,1.jpg\nb,2.jpg\n", /^$/],
  ["a.txt", "cd a; make\ncd b; make\n", /^$/],
  ["a.txt", "", /^$/],
  ["a.json", '["a", "b"]', /JSON array/],
  ["stdin", '[\n  {"a": 1},\n  {"a": 2}\n]\n', /JSON array/],
  ["a.jsonl", "[1]\n[2]\n", /^$/],
  ["a.csv", "a.jpg\nb.jpg\n", /"a.jpg" looks like a value/],
  ["a.csv", "a.jpg\n", /looks like a value/],
  ["a.csv", "alice,30\nbob,41\n", /"30" looks like a value/],
  ["a.csv", "S1\nS2\n", /looks like a value/],
  ["a.csv", "file,fastq_1,Sepal.Width\na.jpg,a_1.fq,3.5\n", /^$/],
])("%s with %j warns %s", (name, text, expected) => {
  const table = formatOfPath(name) === "table" ? tableOf(text, name) : undefined;
  const items = table ?? readItemFile(Buffer.from(text), "lines", name);
  expect(formatWarning(items, table, name) ?? "").toMatch(expected);
});

test.each<[string, object, RegExp]>([
  ['cp {} "out/$dst" ${DST}', {}, /^\$dst .*\n\$DST /],
  ['dst=1; echo $dst $Dst "$PATH"', {}, /^$/],
  ["echo $dst", { environment: { dst: "1" } }, /^$/],
  ["true", { environment: { A: "{Dst}" }, outputs: ["{2}.png"] }, /--output\n.*-e A/],
])("with the columns path and Dst, %j and %j warn %s", (line, fields, expected) => {
  expect(columnWarnings(fields, {}, [line], ["path", "Dst"]).join("\n")).toMatch(expected);
});

test("a column may set PATH only if the type declares it", async () => {
  await expect(checked("PATH\n/a\n")).rejects.toThrow("rename the column");
  expect(await checked("PATH\n/a\n", { required: [{ name: "PATH" }] })).toContain("PATH");
});

test("a step's key from another tool gets a suggestion", () => {
  expect(stepShapeProblems({ a: { retries: 2 } })[0]?.message).toContain(
    "did you mean retry.attempts?",
  );
});

test("a HELD member is given up, and then retried through its group", () => {
  const task = shownTask({ id: "member00", parent: "group000", state: "HELD" });
  const why = { task, summary: "", nodes: [], tagsToRun: null } as Why;
  const text = renderWhy(why, { columns: undefined, colour: false, now: 0 });
  expect(text).toMatch(/cancel --force member00\n.*retry group000\n$/);
  expect(text).not.toContain("retry --force");
});

test("the cancel of a group that is still open is pending", () => {
  const status = { stopping: "cancelled", obstacle: "vm is unreachable" };
  const group = { kind: "array", total: 1, running: 1, status } as GroupView;
  const task = shownTask({
    group,
    state: "RUNNING",
    reason: "cancelling: 1 running; vm is unreachable",
  });
  expect(cancelledSentence(task, 0)).toMatch(
    /pending: 1 running; vm is unreachable .*cancel --force/,
  );
});

test("an item stays in its cell of items.tsv", () => {
  const task = shownTask({ state: "ERROR", item: "a\tb\n\\n\u001B" });
  expect(itemRow({ task, path: ["s", "1"] })).toBe("s/1\tERROR\ta\\tb\\n\\\\n\\u001b\n");
});

test("a TOML file as the command suggests submit", () => {
  for (const file of ["./flow.toml", "flow.toml"])
    expect(habitWarnings({}, {}, [file]).join()).toContain(`blanket submit ${file}`);
  for (const command of [["cat", "a.toml"], ["cat a.toml"], ["wc<a.toml"], ["A=a.toml", "make"]])
    expect(habitWarnings({}, {}, command)).toEqual([]);
});
