/** Compares the tables and schemas in the two builds. None of this needs a running node. */
import { globSync, readFileSync } from "node:fs";
import { join } from "node:path";

import { describe, expect, test } from "vitest";

import type { exitCode } from "../../../src/cli/terminal/exit-codes.ts";
import type { createClient } from "../../../src/client/client.ts";
import type { errorKinds, ErrorCode } from "../../../src/core/errors.ts";
import { current, importFrom, isAtLeast, releases, type Build } from "../support/builds.ts";
import { describeCommands, readOutlines } from "./commands.ts";
import { breakingChanges, offer, type Interface } from "./compare.ts";
import { describeSchema } from "./json-schema.ts";

/**
 * The examples are lines by the version that added them. That release must have the line, so that
 * an empty list cannot pass. An interface is compared from its first example on.
 */
const interfaces: [string, (build: Build) => Promise<Interface>, Record<string, string>][] = [
  [
    "commands, arguments and flags",
    commands,
    {
      "0.1.0": "ps -a is --all",
      "0.2.0": "schedule add --overlap VALUE",
      "0.3.0": "run --pack VALUE",
      "0.4.0": "run --preemptible",
    },
  ],
  ["command aliases", table("aliases"), { "0.1.0": "task-validate: validate" }],
  [
    "error codes and their kinds",
    table("errorKinds"),
    {
      "0.1.0": "KEY_REUSED: conflict",
      "0.2.0": "SCHEDULE_EXISTS: conflict",
      "0.3.0": "HOOK_UNKNOWN: unknown",
      "0.4.0": "NODE_REMOVED: conflict",
    },
  ],
  ["exit codes of errors", exitCodes, { "0.1.0": "KEY_REUSED: 5", "0.2.0": "SCHEDULE_EXISTS: 5" }],
  [
    "config file keys",
    schema("configFileSchema"),
    {
      "0.1.0": "$.retention.archive_max_bytes",
      "0.2.0": "$.slurm.max_jobs",
      "0.3.0": "$.hook_listen",
      "0.4.0": "$.accounts",
    },
  ],
  [
    "task type keys",
    schema("taskTypeSchema"),
    {
      "0.1.0": '$.retry.backoff = "linear"',
      "0.2.0": '$.schedule[].catch_up = "all"',
      "0.3.0": '$.hook[].verify = "github"',
      "0.4.0": "$.preemptible",
    },
  ],
  [
    "workflow step keys",
    schema("stepSchema"),
    { "0.2.0": "$.each.file", "0.3.0": "$.approve", "0.4.0": "$.uses" },
  ],
  [
    "shipped task types",
    shippedTypes,
    { "0.1.0": "bash_task.toml", "0.2.0": "workflow_example.toml", "0.3.0": "deploy_example.toml" },
  ],
  [
    "client methods",
    clientMethods,
    {
      "0.1.0": "cancelTask: function",
      "0.2.0": "setSecret: function",
      "0.3.0": "download: function",
      "0.4.0": "usageHistory: function",
    },
  ],
  [
    "exports of the client's files",
    clientExports,
    { "0.1.0": "client.js createClient", "0.2.0": "index.js BlanketError" },
  ],
  [
    "types that the package exports",
    packageTypes,
    { "0.2.0": "NewArray", "0.3.0": "WaitOptions", "0.4.0": "TaskCause" },
  ],
];

describe.each(releases)("$version", (release) => {
  for (const [title, read, byVersion] of interfaces) {
    const examples = Object.entries(byVersion).filter(([version]) => isAtLeast(release, version));
    if (examples.length === 0) continue;
    test(title, async () => {
      const before = await read(release);
      for (const [, line] of examples) expect(before.offered).toContain(line);
      expect(breakingChanges(before, await read(current))).toEqual([]);
    });
  }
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

/** Programs may import the files in dist/client/ by their paths. */
async function clientExports({ directory }: Build): Promise<Interface> {
  const cwd = join(directory, "dist/client");
  const lines = globSync("**/*.js", { cwd }).map(async (file) =>
    Object.keys(await import(join(cwd, file))).map((name) => `${file} ${name}`),
  );
  return offer(...(await Promise.all(lines)).flat());
}

/** Releases are built without declarations, but the source has the same lists of exports. */
async function packageTypes(build: Build): Promise<Interface> {
  const file = build === current ? "dist/client/index.d.ts" : "src/client/index.ts";
  const declarations = readFileSync(join(build.directory, file), "utf8");
  const lists = [...declarations.matchAll(/^export (?:type )?\{([^}]*)\}/gm)];
  return offer(...lists.flatMap(([, list = ""]) => list.match(/\w+(?=\s*(?:,|$))/g) ?? []));
}
