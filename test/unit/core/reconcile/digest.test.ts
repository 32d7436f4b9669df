/**
 * Goal: a record's digest changes with whatever is learnt of the task, and stays the same between
 * versions. Method: one record and its successors; one digest written down.
 */
import { expect, it } from "vitest";

import { digestText, recordDigest } from "../../../../src/core/reconcile/digest.ts";
import type { TaskRecord } from "../../../../src/core/record/record.ts";
import { ada, claimed, fresh, id, noon, open, spec } from "../../../support/values.ts";

const start = {
  node: ada,
  pid: 7,
  worker: "w",
  typeDigest: "d",
  timeoutMs: 0,
  typeEnvironment: {},
};
const first: TaskRecord = {
  id,
  origin: ada,
  boot: 1,
  seq: 1,
  createdAt: noon,
  chain: [{ voters: [ada], init: fresh }],
  decided: { epoch: 0, value: fresh, spec },
  started: {},
  ended: {},
  late: {},
  removed: false,
  forced: false,
};
const outcome = { kind: "lost", at: noon } as const;
const successors: Readonly<Record<string, object>> = {
  "a longer chain": { chain: [...first.chain, { voters: [ada], init: open() }] },
  "a later value": { decided: { epoch: 0, value: claimed(), spec } },
  "a later epoch": { decided: { epoch: 1, value: fresh, spec } },
  "a start": { started: { 1: { ...start, at: noon } } },
  "another start": { started: { 2: { ...start, at: noon } } },
  "an end": { ended: { 1: outcome } },
  "another telling of that end": { ended: { 1: { ...outcome, at: noon + 1 } } },
  "a late end": { late: { 1: outcome } },
  "its removal": { removed: true },
  "an operator's word": { forced: true },
  "a field of a later version": { weather: "rain" },
  "another value of that field": { weather: { rain: 0.5 } },
};

function digestOf(fields: object): string {
  return digestText(recordDigest({ ...first, ...fields }));
}

it.each(Object.entries(successors))("differs with %s", (what, fields) => {
  const others = Object.entries(successors).filter(([other]) => other !== what);
  expect([digestOf({}), ...others.map(([, other]) => digestOf(other))]).not.toContain(
    digestOf(fields),
  );
});

it("is the same whatever the order of members, with absent ones left out or undefined", () => {
  const weather = { rain: 1, wind: [{ from: "west", knots: 5 }], snow: undefined };
  const same = { wind: [{ knots: 5, from: "west" }], rain: 1 };
  expect(digestOf({ weather, mood: undefined })).toBe(digestOf({ weather: same }));
});

it("is the same in every version, or equal nodes would never stop comparing", () => {
  expect(digestOf({})).toBe("b7261ebee14acc7c");
  expect(digestOf({ started: { 1: { ...start, at: noon } }, weather: { rain: 0.5 } })).toBe(
    "1159a1ffdb5b0ba6",
  );
});
