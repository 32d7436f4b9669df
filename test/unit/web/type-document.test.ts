import { readdirSync, readFileSync } from "node:fs";

import { parse } from "smol-toml";
import { expect, test } from "vitest";

import { maskTypeDocument } from "../../../src/core/task-type/mask.ts";
import {
  maskedPlaces,
  stepsOf,
  tomlOf,
  variablesOf,
} from "../../../src/web/pages/types/document.ts";

const shipped = new URL("../../../task-types/", import.meta.url);
const read = (file: string) => parse(readFileSync(new URL(file, shipped), "utf8"));

const files = readdirSync(shipped, { recursive: true, encoding: "utf8" });

test.each(files.filter((file) => file.endsWith(".toml")))(
  "%s is written as TOML with the same keys",
  (file) => {
    expect(parse(tomlOf(read(file)))).toEqual(read(file));
  },
);

test.each(["", "a'''\nb", "\nends with '", 'a "b" \\', "it's \"", "a\r\nb\u007f", "\t\n"])(
  "the string %j survives as a key and a value",
  (text) => {
    const document = { empty: {}, [text]: text, steps: { a: { each: { [text]: [text] } } } };
    expect(parse(tomlOf(document))).toEqual(document);
  },
);

test.each([
  { environment: { default: [{ name: "API_TOKEN", value: "hunter2" }] } },
  { environment: { default: ["API_TOKEN=hunter2"] } },
  { schedule: [{ environment: { API_TOKEN: "hunter2" } }] },
  { environment: { default: [{ name: "DB", value: "pg://app:hunter2@db/a" }] } },
])("a masked value in %j is found", (document) => {
  expect(maskedPlaces(tomlOf(document))).toEqual([]);
  const text = tomlOf(maskTypeDocument(document));
  const { line, column } = maskedPlaces(text)[0] ?? { line: 0, column: 0 };
  expect(text.split("\n")[line - 1]?.slice(column - 1)).toMatch(/^\*{3}/);
  expect(maskedPlaces(text, text)).toEqual([]);
});

test("a step needs the step that lists its items", () => {
  expect(stepsOf(read("workflow_example.toml")).map(({ name, needs }) => [name, ...needs])).toEqual(
    [["split"], ["count", "split"], ["total", "split", "count"]],
  );
});

test("the variables of an invalid file are read as far as possible", () => {
  const environment = { required: "***", default: [null, { name: "N", value: 2 }] };
  expect(variablesOf({ environment })).toMatchObject([{ name: "N", value: "2" }]);
});
