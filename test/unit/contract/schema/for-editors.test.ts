/** The printed schemas, judged by Ajv, which Blanket itself does not use for these files. */
import { globSync } from "node:fs";

import { Ajv } from "ajv";
import { parse } from "smol-toml";
import { expect, test } from "vitest";

import { nodeConfigSchema, typeFileSchema } from "../../../../src/contract/schema/for-editors.ts";
import { checkout } from "../../../support/fault-tree.ts";
import { pageText } from "../../../support/printed-commands.ts";

const asJson = (value: unknown) => JSON.parse(JSON.stringify(value));
const schemas = asJson({ type: typeFileSchema(), config: nodeConfigSchema() });
const ajv = new Ajv({ schemas, allowUnionTypes: true });
const files = (...patterns: string[]) => globSync(patterns, { cwd: checkout });

function problems(kind: string, toml: string, defaults = {}) {
  return ajv.validate(kind, asJson({ ...defaults, ...parse(toml) })) ? "" : ajv.errorsText();
}

test("every shipped type is valid", () => {
  const paths = files("task-types/**/*.toml");
  expect(paths.length).toBeGreaterThan(10);
  for (const path of paths) expect(problems("type", pageText(path)), path).toBe("");
});

test("every TOML example is a configuration, a type or a part of a type", () => {
  const manual = files("README.md", "docs/*.md").map(pageText).join("\n");
  const examples = [...manual.matchAll(/```toml\n(.*?)```/gs)].map(([, text]) => text);
  expect(examples.length).toBeGreaterThan(20);
  const hook = '[[hook]]\nname = "push"\nverify = "github"\nsecret = "HOOK"\n';
  for (const example of examples) {
    const text = example.startsWith("match =") ? hook + example : example;
    const found = [
      problems("config", text),
      problems("type", text),
      problems("type", text, { command: "x" }),
    ];
    expect.soft(found, text).toContain("");
  }
});

test.each([
  ["type", 'command = "x"\ntags = "a,b"\non_lost = "Rerun"\ntty = "yes"\npriority = "5"', true],
  ["type", 'command = "x"\nretry.on_exit = 3', true],
  ["config", 'http = 8773\nlog_bytes_max = "100MB"\nmdns = 1', true],
  ["type", "", false],
  ["type", 'command = "x"\non_lost = "again"', false],
  ["type", 'command = "x"\ntty = "maybe"', false],
  ["type", 'command = "x"\npriority = "high"', false],
  ["type", 'steps.a.comand = "x"', false],
  ["config", "slot = 1", false],
  ["config", 'channels.ops = { kind = "mail", url = "x" }', false],
  ["config", 'plugins.lab.kind = "driver"', false],
  ["config", 'allocations.lab = { driver = "slurm", max_nodes = 0 }', false],
])("the %s %j is valid: %s", (kind, toml, isValid) => {
  expect(problems(kind, toml) === "").toBe(isValid);
});

test("every key has a description, and nothing refers to another file", () => {
  const bare: string[] = [];
  const text = JSON.stringify(schemas, (key, value) => {
    if (key === "properties")
      bare.push(...Object.keys(value).filter((name) => !value[name].description));
    return value;
  });
  expect(bare).toEqual([]);
  expect(text).not.toMatch(/"\$ref"|\]\([\w-]+\.md/);
});
