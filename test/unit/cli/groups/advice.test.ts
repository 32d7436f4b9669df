import { expect, test } from "vitest";

import { checkFormat, checkItems } from "../../../../src/cli/groups/check-items.ts";
import { readGroupFields, type GroupFlags } from "../../../../src/cli/groups/flags.ts";
import { checkItemUse, habitWarnings } from "../../../../src/cli/groups/habits.ts";
import { cancelledSentence } from "../../../../src/cli/present/sentence.ts";
import { renderWhy } from "../../../../src/cli/present/why.ts";
import { itemRow } from "../../../../src/client/files/download.ts";
import { stepShapeProblems } from "../../../../src/contract/task-type/step-schema.ts";
import { markColumns } from "../../../../src/core/group/command/column-placeholder.ts";
import { assertPlaceholdersWork } from "../../../../src/core/group/command/placeholder-mistakes.ts";
import { formatOfPath, readItemFile } from "../../../../src/core/group/item-file.ts";
import { readTable } from "../../../../src/core/group/item-table.ts";
import { decodeItemText } from "../../../../src/core/group/item-text.ts";
import type { Why } from "../../../../src/core/placement/explanation.ts";
import type { TaskTypeView } from "../../../../src/core/task-type/type-view.ts";
import type { GroupView } from "../../../../src/core/task/group-view.ts";
import { shownTask } from "../../../support/shown.ts";

/** The message of the refusal, or nothing. */
function refused(flags: GroupFlags, command: string[], given: object = {}): string {
  const fields = { ...readGroupFields(flags), ...given };
  try {
    habitWarnings(fields, flags, command);
    checkItemUse(markColumns(command, { columns: ["path", "Dst"] }), fields, flags);
    if (fields.array)
      assertPlaceholdersWork(
        command,
        { columns: ["path", "Dst"] },
        { ...fields, cwd: flags.cwd },
        "flags",
      );
    return "";
  } catch (error) {
    expect(error).toMatchObject({ code: "COMMAND_INVALID" });
    return error.message;
  }
}

test.each<[GroupFlags, string[], RegExp]>([
  [{ each: "list" }, ["gzip"], /not appended/],
  [{ each: "list" }, ["env", "BLANKET_ITEM={}", "./job"], /^$/],
  [{ array: "1-3" }, ['#!/usr/bin/python3\nopen("{}")'], /read BLANKET_ITEM/],
  [{ array: "01-03" }, ["echo {}"], /01 would become 1.*%02d/],
  [{ array: "5-9" }, ["echo {#}"], /use \{\}/],
  [{ array: "5-9", cwd: "/srv/{}" }, ["make"], /cd \{\}/],
  [{}, ["gzip", ":::", "a", "b"], /--each/],
  [{}, ["gzip ::: a b"], /--each/],
  [{}, ["echo 'a ::: b' \\::: c"], /^$/],
  [{}, ["parallel gzip ::: a b"], /^$/],
  [{ each: "rows.csv" }, ["report"], /^$/],
  [{ each: "-" }, ["echo {/.}"], /^$/],
  [{ array: "0-100:5" }, ["echo $BLANKET_INDEX"], /^$/],
])("%j with %j is refused with %s", (flags, command, expected) => {
  expect(refused(flags, command)).toMatch(expected);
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
  ["a.csv", "a.jpg\nb.jpg\n", /"a.jpg" may be an item/],
  ["a.csv", "a.jpg\n", /may be an item/],
  ["a.csv", "alice,30\nbob,41\n", /"30" may be an item/],
  ["a.csv", "S1\nS2\n", /may be an item/],
  ["a.csv", "liver\nheart\n", /"liver" may be an item/],
  ["a.csv", "used\nheart\n", /^$/],
  ["a.csv", "declared\nheart\n", /^$/],
  ["a.csv", "used,S1\nheart,S2\n", /^$/],
  ["a.csv", "file,fastq_1,Sepal.Width\na.jpg,a_1.fq,3.5\n", /^$/],
])("%s with %j is refused with %s", async (name, text, expected) => {
  const table = formatOfPath(name) === "table" ? tableOf(text, name) : undefined;
  const items = table ?? readItemFile(Buffer.from(text), "lines", name);
  const type = { command: "cp $used liver.txt", environment: { required: [{ name: "declared" }] } };
  const checking = checkFormat(
    { taskType: async () => type },
    { type: "t" },
    { name, items, table },
  );
  expect((await checking.catch(({ message }) => message)) ?? "").toMatch(expected);
});

test.each<[string, object, RegExp]>([
  ['cp {} "out/$dst"', {}, /^\$dst /],
  ["cp {} ${DST}", {}, /^\$DST /],
  ['dst=1; echo $dst $Dst "$PATH"', {}, /^$/],
  ["jq --arg dst {Dst} '$dst'", {}, /^$/],
  ["echo $dst", { environment: { dst: "1" } }, /^$/],
  ["true", { environment: { A: "{Dst}" } }, /-e A/],
  ["true", { environment: { A: "{}" } }, /-e A.*\{ \}/],
  ["true", { environment: { A: '{"b":{}}' } }, /^$/],
  ["true", { outputs: ["{2}.png"] }, /--output; use \*/],
  ["true", { outputs: ["{}.png"] }, /--output; use \*/],
])("with the columns path and Dst, %j and %j are refused with %s", (line, fields, expected) => {
  expect(refused({ each: "rows.csv" }, [line], fields)).toMatch(expected);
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
