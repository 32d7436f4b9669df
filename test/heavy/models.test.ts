/**
 * Goal: whatever order messages, crashes and ballots come in, a task has one history: each attempt
 * one owner, one start in all but for retries, and none after a user was told that it never starts;
 * and what runs is the last revision that was decided before its claim.
 * Method: Spin looks at every state of the models in test/model, within the bounds that they name;
 * and at some of them with a rule taken away, of which it has to find an example.
 */
import { describe, expect, it } from "vitest";

import { verifyModel, type Flaw } from "../support/spin.ts";

const flaws: readonly (readonly [name: string, model: string, flaw: Flaw])[] = [
  [
    "a proposer that ignores what was voted for",
    "register",
    ["epoch[e].ballot[asked.highest].value", "epoch[e].ballot[0].value"],
  ],
  [
    "a promise that is not synced",
    "register",
    ["its.promised = b;\n      if\n      :: asked.promises", "if\n      :: asked.promises"],
  ],
  [
    "an owner that gives back what it has not voided",
    "register",
    ["owner(v) == node(b) && voided[attempt(v)]", "owner(v) == node(b)"],
  ],
  [
    "a move that is not decided",
    "move",
    ["v = v | MOVED", "epoch[e + 1].ballot[0].value = v; v = v | MOVED"],
  ],
  ["a claim that does not name its revision", "edit", [" && revision(v) == r", ""]],
  ["an amendment that does not name its revision", "amend", [" && r == revision(v)", ""]],
  ["a retry that leaves no trace", "edit", ["v = RETRIED | ", "v = "]],
];

describe("the model of the voters", () => {
  it.each(["register", "move", "edit", "amend"])(
    "%s.pml has no state in which a promise is broken",
    async (name) => {
      const found = await verifyModel(name);
      expect(found).toMatch(/errors: 0\n\s+\d{6,} states, stored/);
      expect(found).not.toMatch(/not completed|too small/);
    },
  );

  it.each(flaws)("shows what comes of %s", async (_name, model, flaw) => {
    expect(await verifyModel(model, flaw)).toMatch(/assertion violated/);
  });
});
