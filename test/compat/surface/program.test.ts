/** Compares the tables and schemas in the two builds. None of this needs a running node. */
import { globSync, readFileSync } from "node:fs";
import { join } from "node:path";

import { expect, test } from "vitest";

import type { Outlines } from "../../../src/cli/outline/outline.ts";
import type { createClient } from "../../../src/client/client.ts";
import { current, importFrom, release, type Build } from "../support/builds.ts";
import { breakingChanges, input, merge, offer, type Interface } from "./compare.ts";
import { describeSchema } from "./json-schema.ts";

/** Each row names one line that the release must have, so that an empty list cannot pass. */
test.each<[string, (build: Build) => Promise<Interface>, string]>([
  ["commands, arguments and flags", commands, "ps -a is --all"],
  ["command aliases", table("aliases"), "task-validate: validate"],
  ["error codes and their kinds", table("errorKinds"), "KEY_REUSED: conflict"],
  ["config file keys", schema("configFileSchema"), "$.retention.archive_max_bytes"],
  ["task type keys", schema("taskTypeSchema"), '$.retry.backoff = "linear"'],
  ["shipped task types", shippedTypes, "bash_task.toml"],
  ["client methods", clientMethods, "cancelTask: function"],
])("%s", async (_title, describe, example) => {
  const before = await describe(release);
  expect(before.offered).toContain(example);
  expect(breakingChanges(before, await describe(current))).toEqual([]);
});

async function commands({ directory }: Build): Promise<Interface> {
  const [file = "outlines.json"] = globSync("dist/**/outlines.json", { cwd: directory });
  const outlines: Outlines = JSON.parse(readFileSync(join(directory, file), "utf8"));
  return merge(
    Object.entries(outlines).flatMap(([command, { args, flags }]) => [
      offer(command),
      ...args.flatMap(({ isRequired, isMany }, index) => [
        input(command, `${command} argument ${index + 1}`, isRequired),
        isMany ? offer(`${command} argument ${index + 1} repeats`) : offer(),
      ]),
      ...flags.flatMap(({ name, char, value }) => [
        offer(`${command} --${name}${value === undefined ? "" : " VALUE"}`),
        char === undefined ? offer() : offer(`${command} -${char} is --${name}`),
      ]),
    ]),
  );
}

function table(name: string) {
  return async (build: Build) => {
    const entries = Object.entries(await importFrom<Record<string, string>>(build, name));
    return offer(...entries.map(([key, value]) => `${key}: ${value}`));
  };
}

function schema(name: string) {
  return async (build: Build) =>
    describeSchema("$", await importFrom(build, name), { direction: "input" });
}

async function shippedTypes({ directory }: Build): Promise<Interface> {
  return offer(...globSync("*.toml", { cwd: join(directory, "task-types") }));
}

async function clientMethods(build: Build): Promise<Interface> {
  const create = await importFrom<typeof createClient>(build, "createClient");
  // The client does not connect until a method is called.
  const client = create({ url: "http://127.0.0.1:1" });
  client.close();
  return offer(...Object.entries(client).map(([name, value]) => `${name}: ${typeof value}`));
}
