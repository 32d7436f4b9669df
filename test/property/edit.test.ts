/**
 * Goal: whatever is asked of a register in whatever order, a claim is for the content of the last
 * accepted edit, no edit is made twice, and an edit changes what it names and nothing else.
 * Method: random commands against a model that only counts edits; random edits of random specs.
 */
import * as fc from "fast-check";
import { describe, expect, it } from "vitest";

import { apply, type Command } from "../../src/core/register/commands.ts";
import { isInForce } from "../../src/core/register/in-force.ts";
import type { Value } from "../../src/core/register/value.ts";
import { editSpec, type TaskEdit } from "../../src/core/task/edit.ts";
import { ada, ben, fresh, noon, spec } from "../support/values.ts";

const rev = fc.integer({ min: 0, max: 4 });
const n = fc.integer({ min: 1, max: 3 });
const outcome = fc.constant({ kind: "error", at: noon } as const);

/** Edits name their own content, so that it tells which of them it is from. */
const anyCommand: fc.Arbitrary<Command> = fc.oneof(
  { weight: 4, arbitrary: fc.tuple(fc.uuid(), rev, fc.boolean()).map(editOf) },
  fc.record({ kind: fc.constant("claim" as const), by: fc.constantFrom(ada, ben), rev }),
  fc.record({ kind: fc.constant("retry" as const), n, outcome }),
  fc.record({ kind: fc.constant("release" as const), n }),
  fc.record({ kind: fc.constant("expire" as const), rev: fc.constant(9) }),
);

function editOf([op, revision, paused]: [string, number, boolean]): Command {
  return { kind: "edit", op, rev: revision, specHash: op, paused };
}

describe("a register", () => {
  it("holds what the last accepted edit said, and is claimed for nothing else", async () => {
    await fc.assert(
      fc.property(fc.array(anyCommand, { maxLength: 30 }), (commands) => {
        let value: Value = fresh;
        const edits: string[] = [fresh.specHash];
        for (const command of commands) {
          const next = apply(value, command);
          if (next === undefined) continue;
          if (command.kind === "edit") edits.push(command.op);
          if (command.kind === "claim") expect(command.rev).toBe(edits.length - 1);
          expect(next).toMatchObject({ rev: edits.length - 1, specHash: edits.at(-1) });
          value = next;
        }
      }),
    );
  });

  it("knows an edit that was made, and does not make it again", async () => {
    await fc.assert(
      fc.property(fc.array(anyCommand, { maxLength: 7 }), fc.uuid(), (commands, op) => {
        const edit = editOf([op, 0, false]);
        let value = apply(fresh, edit) ?? fresh;
        for (const command of commands) value = apply(value, command) ?? value;
        expect(isInForce(edit, value, fresh)).toBe(true);
        expect(apply(value, edit)).toBeUndefined();
      }),
    );
  });
});

const name = fc.constantFrom("A", "B", "C");
const path = fc.constantFrom("a", "b", "c");
const file = fc.record({ path, sha256: fc.constantFrom("1", "2"), sizeBytes: fc.constant(1) });
const files = fc.uniqueArray(file, { selector: (one) => one.path });
const time = fc.option(fc.integer({ min: 1, max: 5 }));

const anyEdit: fc.Arbitrary<TaskEdit> = fc.record(
  {
    environment: fc.dictionary(name, fc.option(fc.string())),
    tags: fc.array(fc.constantFrom("gpu", "linux")),
    priority: fc.integer(),
    notBefore: time,
    timeoutMs: time,
    files,
  },
  { requiredKeys: [] },
);

describe("an edit of a spec", () => {
  it("changes what it names and nothing else, and changes nothing when it is made again", async () => {
    await fc.assert(
      fc.property(fc.dictionary(name, fc.string()), files, anyEdit, (environment, before, edit) => {
        const old = { ...spec, environment, files: before, notBefore: 3 };
        const edited = editSpec(old, edit);
        for (const field of Object.keys(old) as (keyof typeof old)[]) {
          if (!Object.hasOwn(edit, field)) expect(edited[field]).toEqual(old[field]);
        }
        for (const [variable, value] of Object.entries({ ...environment, ...edit.environment })) {
          expect(edited.environment[variable]).toBe(value ?? undefined);
        }
        expect(editSpec(edited, edit)).toEqual(edited);
      }),
    );
  });
});
