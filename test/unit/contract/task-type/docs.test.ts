/**
 * Goal: docs/task-type-keys.md tells every key of a task type file with its true default. Neither
 * it nor the guide, docs/task-types.md, tells anything that does not work.
 * Method: their tables are held against the schema, and their examples are loaded.
 */
import { describe, expect, it } from "vitest";

import { loadType } from "../../../../src/config/task-type/load-type.ts";
import { taskTypeSchema, typeDefaults } from "../../../../src/contract/task-type/schema.ts";
import { stepSchema } from "../../../../src/contract/task-type/step-schema.ts";
import { parseDuration } from "../../../../src/core/duration.ts";
import { pageText } from "../../../support/printed-commands.ts";

const reference = pageText("docs/task-type-keys.md");
const guide = pageText("docs/task-types.md");

/** The rows of all tables: the first cell's code word, and the second cell. */
function rowsOf(page: string): Map<string, string> {
  const found = [...page.matchAll(/^\| `([\w.]+)` \| (.*?) \|/gm)];
  return new Map(found.map(([, key = "", cell = ""]) => [key, cell]));
}

const rows = rowsOf(reference);

interface SchemaNode {
  readonly type?: unknown;
  readonly properties?: Readonly<Record<string, SchemaNode>>;
  readonly items?: SchemaNode;
}

/** All keys by path; those inside lists of variables by their last name alone. */
function keysOf(node: SchemaNode, path = ""): string[] {
  return Object.entries(node.properties ?? {}).flatMap(([key, below]) => {
    const here = path === "" ? key : `${path}.${key}`;
    const names = Object.keys(below.items?.properties ?? {});
    const entries = ["schedule", "hook"].includes(here)
      ? names.map((name) => `${here}.${name}`)
      : names;
    return [here, ...keysOf(below, here), ...entries];
  });
}

/** The default that a row tells: the last code word of its second cell. */
function shown(key: string): string {
  return /`"?([^"`]*)"?`$/.exec(rows.get(key) ?? "")?.[1] ?? "";
}

describe("the pages on task types", () => {
  it("the reference has a row for every key of the schema, and none for others", () => {
    const stepKeys = Object.keys(stepSchema.properties)
      .filter((key) => key === "command" || !Object.hasOwn(taskTypeSchema.properties, key))
      .map((key) => `steps.NAME.${key}`);
    const keys = new Set([...keysOf(taskTypeSchema as SchemaNode), ...stepKeys]);
    expect([...rows.keys()].filter((key) => keys.has(key)).toSorted()).toEqual(
      [...keys].toSorted(),
    );
    const known = [...rowsOf(reference + guide).keys()].filter(
      (key) => /^[a-z]/.test(key) && !key.endsWith("_task"),
    );
    const shipped = [
      "python_hello",
      "sweep_example",
      "workflow_example",
      "samples_example",
      "deploy_example",
      "inbox_example",
    ];
    expect(known.filter((key) => !keys.has(key))).toEqual(shipped);
  });

  it("the reference tells the true defaults", () => {
    const { retry } = typeDefaults;
    expect(shown("executor")).toBe(typeDefaults.executor);
    expect(parseDuration(shown("cleanup.timeout"))).toBe(typeDefaults.cleanupTimeoutMs);
    expect(parseDuration(shown("kill_grace"))).toBe(typeDefaults.killGraceMs);
    expect(Number(shown("priority"))).toBe(typeDefaults.priority);
    expect(shown("on_lost")).toBe(typeDefaults.onLost);
    expect(Number(shown("retry.attempts"))).toBe(retry.attempts);
    expect(shown("retry.backoff")).toBe(retry.backoff);
    expect(parseDuration(shown("retry.delay"))).toBe(retry.delayMs);
    expect(parseDuration(shown("retry.max_delay"))).toBe(retry.delayMsMax);
    expect(Number(shown("retry.jitter"))).toBe(retry.jitterPercent);
  });

  it.each([
    ["guide", guide],
    ["reference", reference],
  ])("the %s has examples that load", (_name, page) => {
    const examples = [...page.matchAll(/```toml\n(.*?)```/gs)].map(([, text = ""]) => text);
    expect(examples.length).toBeGreaterThan(0);
    for (const example of examples) {
      expect(loadType("example", new TextEncoder().encode(example)).problems).toEqual([]);
    }
  });
});
