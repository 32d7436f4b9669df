/**
 * Goal: `[cleanup]` is read in types and steps, and is refused wherever it would have no effect.
 * Method: TOML text through the loader that a node uses.
 */
import { expect, it } from "vitest";

import { loadType } from "../../../../src/config/task-type/load-type.ts";
import type { TaskSpec } from "../../../../src/core/spec/spec.ts";
import { typeToRun } from "../../../../src/core/task-type/run-variables.ts";

const load = (toml: string) => loadType("t", Buffer.from(toml));
const cleanupOf = { attempt: 1 } as NonNullable<TaskSpec["cleanupOf"]>;

it.each([
  ['command = "work"\n[cleanup]\ncommand = "undo"\ntimeout = "5s"', {}],
  ['[steps.a]\ncommand = "work"\ncleanup = { command = "undo", timeout = 5 }', { step: "a" }],
])("gives a cleanup its own command and timeout: %j", (toml, place) => {
  const { type } = load(toml);
  expect(type && typeToRun(type, { ...place, cleanupOf })).toMatchObject({
    command: { source: "undo" },
    timeoutMs: 5_000,
    cleanup: { fromCheckpoint: false },
  });
});

it.each([
  ['command = "a"\ncleanup = "undo"', "cleanup"],
  ['command = "a"\n[cleanup]\ntimeout = 5', "cleanup.command"],
  ['command = "a"\n[cleanup]\ncommand = " "', "cleanup.command"],
  ['command = "a"\n[cleanup]\ncommand = "b"\ntimeout = "soon"', "cleanup.timeout"],
  ['command = "a"\n[cleanup]\ncommand = "b"\nfrom_checkpoint = "maybe"', "cleanup.from_checkpoint"],
  ['command = "a"\n[cleanup]\ncommand = "b"\nretries = 2', "cleanup.retries"],
  ['command = "a"\nsecrets = ["KEY"]\n[cleanup]\ncommand = "b {{.KEY}}"', "cleanup.command"],
  ['command = "a"\n[checkpoint]', "checkpoint"],
  ['[cleanup]\ncommand = "b"\n[steps.a]\ncommand = "a"', "cleanup"],
  ['[steps.a]\ntype = "other"\ncleanup.command = "b"', "steps.a.cleanup"],
  ['[steps.a]\nwait_for = "true"\ncleanup.command = "b"', "steps.a.cleanup"],
])("refuses %j", (toml, key) => {
  expect(load(toml).problems).toMatchObject([{ key }]);
});
