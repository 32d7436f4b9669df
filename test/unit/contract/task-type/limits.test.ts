/**
 * Goal: a type file is refused if its limits or resources cannot work as they are written.
 * Method: TOML text through the loader that a node uses.
 */
import { expect, it } from "vitest";

import { loadType } from "../../../../src/config/task-type/load-type.ts";

const load = (toml: string) => loadType("t", Buffer.from(toml));
const customer = 'command = "a"\nenvironment.required = [{ name = "CUSTOMER" }]\n';
const gang = "[steps.a]\ngang = 2\n";

it.each([
  [`concurrency.limit = 1\n${gang}command = "a"`, "steps.a.gang", "only 1"],
  [`${gang}command = "a"\nconcurrency.rate = "1/m"`, "steps.a.gang", "only 1"],
  [`${gang}type = "other"\nconcurrency.limit = 1`, "steps.a.gang", "only 1"],
  [`${customer}concurrency = { limit = 1, per = "CUSTOMR" }`, "concurrency.per", "CUSTOMER"],
  ['command = "a"\nmemory = "1GB"', "memory", "resources.memory"],
])("refuses %j", (toml, key, text) => {
  expect(load(toml).problems).toMatchObject([{ key, message: expect.stringContaining(text) }]);
});

it.each([
  `concurrency.limit = 2\n${gang}command = "a"`,
  `concurrency.limit = 1\n${gang}type = "other"`,
  `${customer}concurrency = { limit = 1, per = "REGION" }`,
])("accepts %j", (toml) => {
  expect(load(toml).problems).toEqual([]);
});

it("a schedule can join a pool", () => {
  const { type } = load('command = "a"\n[[schedule]]\nwhen = "@daily"\npool = "db"');
  expect(type?.schedules?.[0]?.definition.task).toMatchObject({ pool: "db" });
});
