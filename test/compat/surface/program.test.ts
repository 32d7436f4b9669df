/** Compares the tables and schemas in the two builds. None of this needs a running node. */
import { globSync, readFileSync } from "node:fs";
import { join } from "node:path";

import { expect, test } from "vitest";

import type { exitCode } from "../../../src/cli/terminal/exit-codes.ts";
import type { createClient } from "../../../src/client/client.ts";
import type { errorKinds, ErrorCode } from "../../../src/core/errors.ts";
import {
  baselineFeatures,
  baselineRelease,
  supportedFeatures,
} from "../../../src/core/features.ts";
import { current, importFrom, release, type Build } from "../support/builds.ts";
import { describeCommands, readOutlines } from "./commands.ts";
import { breakingChanges, offer, type Interface } from "./compare.ts";
import { describeSchema } from "./json-schema.ts";

/** The release must have each example line, so that an empty list cannot pass. */
const interfaces: [string, (build: Build) => Promise<Interface>, string][] = [
  ["commands, arguments and flags", commands, "schedule add --overlap VALUE"],
  ["command aliases", table("aliases"), "task-validate: validate"],
  ["error codes and their kinds", table("errorKinds"), "KEY_REUSED: conflict"],
  ["exit codes of errors", exitCodes, "KEY_REUSED: 5"],
  ["config file keys", schema("configFileSchema"), "$.retention.archive_max_bytes"],
  ["task type keys", schema("taskTypeSchema"), '$.schedule[].catch_up = "all"'],
  ["workflow step keys", schema("stepSchema"), "$.each.file"],
  ["shipped task types", shippedTypes, "bash_task.toml"],
  ["client methods", clientMethods, "cancelTask: function"],
  ["exports of the client", clientExports, "BlanketError"],
  ["types that the package exports", packageTypes, "NewArray"],
];

test.each(interfaces)("%s", async (_title, read, example) => {
  const before = await read(release);
  expect(before.offered).toContain(example);
  expect(breakingChanges(before, await read(current))).toEqual([]);
});

test("the baseline is what the release announces, and this version announces it too", async () => {
  const announced = await importFrom<readonly string[]>(release, "supportedFeatures");
  expect(baselineFeatures).toEqual(announced);
  expect(supportedFeatures).toEqual(expect.arrayContaining([...announced]));
  expect(baselineRelease.version).toBe(release.version);
});

async function commands(build: Build): Promise<Interface> {
  return describeCommands(readOutlines(build));
}

async function exitCodes(build: Build): Promise<Interface> {
  const codes = Object.keys(await importFrom<typeof errorKinds>(build, "errorKinds"));
  const exitCodeOf = await importFrom<typeof exitCode>(build, "exitCode");
  return offer(...codes.map((code) => `${code}: ${exitCodeOf(code as ErrorCode)}`));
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

async function clientExports({ directory }: Build): Promise<Interface> {
  return offer(...Object.keys(await import(join(directory, "dist/client/index.js"))));
}

/** Releases are built without declarations, but the source has the same lists of exports. */
async function packageTypes(build: Build): Promise<Interface> {
  const file = build === current ? "dist/client/index.d.ts" : "src/client/index.ts";
  const declarations = readFileSync(join(build.directory, file), "utf8");
  const lists = [...declarations.matchAll(/^export (?:type )?\{([^}]*)\}/gm)];
  return offer(...lists.flatMap(([, list = ""]) => list.match(/\w+(?=\s*(?:,|$))/g) ?? []));
}
