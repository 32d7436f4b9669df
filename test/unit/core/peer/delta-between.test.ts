/**
 * Goal: a delta has what is new and no more. Method: one record and what may happen to it next;
 * that nothing is lost on the way is in test/property/delta.test.ts.
 */
import { describe, expect, it } from "vitest";

import { applyDelta, deltaBetween } from "../../../../src/core/peer/delta-between.ts";
import type { TaskRecord } from "../../../../src/core/record/record.ts";
import { ada, claimed, closed, fresh, id, noon, open, spec } from "../../../support/values.ts";

const start = {
  at: noon,
  node: ada,
  pid: 7,
  worker: "rabbit-1",
  typeDigest: "d",
  timeoutMs: 0,
  typeEnvironment: {},
};
const failure = { kind: "error", at: noon, exitCode: 1 } as const;
const before: TaskRecord = {
  id,
  origin: ada,
  boot: 1,
  seq: 1,
  createdAt: noon,
  chain: [{ voters: [ada], init: fresh }],
  decided: { epoch: 0, value: claimed(), spec },
  started: { 1: start },
  ended: { 1: failure },
  late: {},
  removed: false,
  forced: false,
};
const next = { epoch: 0, value: closed({ seq: 8 }) };
const chain = [...before.chain, { voters: [ada], init: open() }];

describe("a delta", () => {
  it.each([
    ["a value, without its content", { decided: { ...next, spec } }, { decided: next }],
    ["a chain", { chain }, { chain }],
    ["a start", { started: { 1: start, 2: start } }, { started: { 2: start } }],
    ["an end", { ended: { 1: failure, 2: failure } }, { ended: { 2: failure } }],
    ["a late end", { late: { 1: failure } }, { late: { 1: failure } }],
    ["a removal", { removed: true }, { removed: true }],
    ["an operator's word", { forced: true }, { forced: true }],
  ])("has %s and no more where that is new", (_what, fields, news) => {
    expect(deltaBetween(before, { ...before, ...fields })).toStrictEqual({
      kind: "change",
      id,
      ...news,
    });
  });

  it("is the whole record where a change has no room for what is new", () => {
    const edited = { epoch: 0, value: claimed({ seq: 8, specHash: "second" }), spec };
    for (const fields of [{ decided: edited }, { weather: "rain" }]) {
      const record = { ...before, ...fields };
      expect(deltaBetween(before, record)).toEqual({ kind: "task", record });
    }
  });
});

describe("a change", () => {
  it("stands for nothing where its content is not here: the record must be fetched", () => {
    const decided = { epoch: 0, value: claimed({ seq: 8, specHash: "second" }) };
    expect(applyDelta(before, { kind: "change", id, decided })).toBeUndefined();
  });

  it("needs the whole record too if its epoch began with a move that has not arrived", () => {
    const change = { kind: "change", id, decided: { ...next, epoch: 1 } } as const;
    expect(applyDelta(before, change)).toBeUndefined();
    expect(applyDelta(before, { ...change, chain })).toMatchObject({ chain });
  });

  it("puts nothing into the record that is no part of it", () => {
    const change = { kind: "change", id, removed: true, hops: 3 } as const;
    expect(applyDelta(before, change)).toEqual({ ...before, removed: true });
  });
});
