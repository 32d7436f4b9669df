/**
 * Goal: programs in any language register, ask for tasks, and tell of them, over plain HTTP.
 * Method: real requests against a fake product; its answers are held against the contract.
 */
import { request } from "node:http";

import { Compile } from "typebox/compile";
import { afterAll, beforeAll, beforeEach, describe, expect, it } from "vitest";

import { AssignmentAnswer } from "../../../src/contract/routes/external.ts";
import { limits } from "../../../src/core/limits.ts";
import type { Assignment } from "../../../src/ports/control/external-workers.ts";
import { eventually } from "../../support/eventually.ts";
import { startRest, type Rest } from "../../support/rest.ts";
import { shownTask } from "../../support/shown.ts";

const id = "aaaaaaaa-0000-8000-8000-000000000001";
const assignment: Assignment = {
  task: shownTask({ id, state: "CLAIMED", attempt: 1 }),
  argv: ["bash", "-c", "true"],
  environment: { FROGS: "5" },
  lease: 60,
};

let rest: Rest;
let worker: string;

beforeAll(async () => {
  rest = await startRest();
  const added = await ask("POST", "/worker/", { tags: ["gpu"], external: true });
  [{ id: worker }] = added.json() as [{ id: string }];
});
afterAll(() => rest.stop());

beforeEach(() => {
  rest.control.put(shownTask({ id, state: "CLAIMED" }));
  rest.control.externalCalls.length = 0;
});

const ask = (method: string, path: string, body: unknown = "") =>
  rest.ask(method, path, { body: typeof body === "string" ? body : JSON.stringify(body) });

const codeOf = async (answer: ReturnType<typeof ask>) => {
  const { status, text } = await answer;
  const { code, error } = JSON.parse(text) as { code: string; error: string };
  return [status, code, error];
};
const said = expect.any(String) as string;

describe("POST /worker/ with external", () => {
  it.each([
    [{}, 60_000],
    [{ lease: 5 }, 5_000],
    [{ lease: "2h" }, 7_200_000],
  ])("adds workers that may be silent for a while (%j)", async (fields, leaseMs) => {
    const answer = await ask("POST", "/worker/", { tags: "gpu", external: true, ...fields });
    expect([answer.status, answer.json()]).toMatchObject([201, [{ kind: "external" }]]);
    expect(rest.control.externalCalls).toEqual([["add", leaseMs]]);
  });

  it.each([
    [{ external: true, lease: 0.5 }, /lease must be from 1s to 1d/],
    [{ external: true, lease: "soon" }, /lease must be/],
    [{ external: true, node: "badger" }, /send the request to that node/],
    [{ external: true, attached: true }, /attached/],
    [{ lease: "60s" }, /lease requires "external": true/],
  ])("refuses %j", async (body, sentence) => {
    const refusal = [400, "FIELD_INVALID", expect.stringMatching(sentence)];
    expect(await codeOf(ask("POST", "/worker/", body))).toEqual(refusal);
  });
});

describe("POST /task/claim/:workerid", () => {
  it("gives a task with all that it needs", async () => {
    rest.control.assignments.push(assignment);
    const answer = await ask("POST", `/task/claim/${worker}?wait=30s`);
    expect([answer.status, answer.json()]).toEqual([200, assignment]);
    expect(Compile(AssignmentAnswer).Check(answer.json())).toBe(true);
  });

  it("is 204 after the wait, and at once without one", async () => {
    for (const [query, waitMs] of [
      ["?wait=30s", 30_000],
      ["", 0],
    ] as const) {
      const answer = ask("POST", `/task/claim/${worker}${query}`);
      await eventually("it waits", () => rest.control.open === 1);
      rest.clock.advance(waitMs);
      expect(await answer).toMatchObject({ status: 204, text: "" });
    }
    expect([rest.control.open, rest.clock.pending()]).toEqual([0, 0]);
  });

  it("ends with its connection", async () => {
    const caller = new AbortController();
    const asked = fetch(`${rest.url}/task/claim/${worker}?wait=1h`, {
      method: "POST",
      signal: caller.signal,
    });
    await eventually("it waits", () => rest.control.open === 1);
    caller.abort();
    await expect(asked).rejects.toThrow();
    await eventually("nobody waits", () => rest.control.open === 0);
  });

  it("refuses a worker that is not there, and a wait that is none", async () => {
    expect(await codeOf(ask("POST", "/task/claim/hare"))).toEqual([404, "WORKER_UNKNOWN", said]);
    const path = `/task/claim/${worker}?wait=long`;
    expect(await codeOf(ask("POST", path))).toEqual([400, "QUERY_INVALID", said]);
  });
});

describe("what a worker tells of its task", () => {
  it("is that it begins, and how it ends", async () => {
    const run = await ask("PUT", `/task/${id}/run`, { attempt: 1 });
    expect([run.status, run.json()]).toMatchObject([200, { state: "RUNNING" }]);
    const end = await ask("PUT", `/task/${id}/finish`, { attempt: 1, exitCode: 3, note: "ink" });
    expect([end.status, end.json()]).toMatchObject([200, { state: "ERROR" }]);
    expect(rest.control.externalCalls).toEqual([
      ["run", 1],
      ["finish", 1, { exitCode: 3, note: "ink" }],
    ]);
  });

  it.each([
    ["SUCCESS", { exitCode: 0 }],
    ["ERROR", {}],
  ])("may be a state instead of an exit code: %s", async (state, told) => {
    await ask("PUT", `/task/${id}/finish`, { attempt: 2, state });
    expect(rest.control.externalCalls).toEqual([["finish", 2, told]]);
  });

  it.each([
    ["run", {}, /attempt/],
    ["run", { attempt: 0 }, /attempt/],
    ["finish", { attempt: 1 }, /exactly one of exitCode and state/],
    ["finish", { attempt: 1, exitCode: 0, state: "SUCCESS" }, /exactly one of exitCode and state/],
    ["finish", { attempt: 1, exitCode: 256 }, /exitCode/],
    ["finish", { attempt: 1, state: "LOST" }, /state/],
    ["finish", { attempt: 1, exitCode: 0, note: "x".repeat(201) }, /shorten/],
  ])("is refused: %s %j", async (action, body, sentence) => {
    const refusal = [400, "FIELD_INVALID", expect.stringMatching(sentence)];
    expect(await codeOf(ask("PUT", `/task/${id}/${action}`, body))).toEqual(refusal);
  });

  it("is its progress, for one attempt", async () => {
    await ask("PUT", `/task/${id}/progress`, { progress: 4, attempt: 2 });
    expect(rest.control.progressTold.at(-1)).toEqual({ percent: 4, note: null, attempt: 2 });
  });
});

describe("what a worker sends", () => {
  it("is added to a log as it is", async () => {
    for (const query of ["?attempt=1", "?attempt=1&stream=stderr"]) {
      expect((await ask("POST", `/task/${id}/log${query}`, "50 %\r")).status).toBe(204);
    }
    expect(rest.control.externalCalls).toEqual([
      ["log", 1, "stdout", "50 %\r"],
      ["log", 1, "stderr", "50 %\r"],
    ]);
    const large = "x".repeat(limits.bodyBytesMax + 1);
    const refusal = await codeOf(ask("POST", `/task/${id}/log?attempt=1`, large));
    expect(refusal).toEqual([413, "BODY_TOO_LARGE", said]);
    expect(await codeOf(ask("POST", `/task/${id}/log`))).toEqual([400, "QUERY_INVALID", said]);
  });

  it("is a result of any size and type", async () => {
    const body = "x".repeat(limits.bodyBytesMax + 1);
    for (const type of ["application/json", "multipart/form-data; boundary=x"]) {
      const headers = { "content-type": type };
      const answer = await rest.ask("PUT", `/results/${id}/out/a.png?attempt=1`, { body, headers });
      expect(answer.status).toBe(204);
    }
    expect((await ask("PUT", `/results/${id}/none?attempt=1`)).status).toBe(204);
    expect(rest.control.externalCalls).toEqual([
      ["result", 1, "out/a.png", body.length],
      ["result", 1, "out/a.png", body.length],
      ["result", 1, "none", 0],
    ]);
  });

  it("stays in the task's directory and off its logs", async () => {
    for (const path of ["%2e%2e%2fx", "a%2F..%2Fb", "blanket.stdout.log", "a//b"]) {
      const answer = codeOf(ask("PUT", `/results/${id}/${path}?attempt=1`, "x"));
      expect(await answer).toEqual([400, "UPLOAD_INVALID", said]);
    }
  });

  it("comes to nothing where it breaks off", async () => {
    const path = `/results/${id}/a?attempt=1`;
    const sent = request({
      port: rest.port,
      method: "PUT",
      path,
      headers: { "content-length": 9 },
    });
    sent.on("error", () => undefined);
    sent.write("half");
    await eventually("it has been begun", () => rest.control.brokenUploads > 0);
    sent.destroy();
    await eventually("it is refused", async () => {
      return (await ask("GET", "/metrics")).text.includes("{UPLOAD_INVALID}");
    });
    const problems = rest.log.entries.filter(({ level }) => level !== "info");
    expect([rest.control.externalCalls, problems]).toEqual([[], []]);
  });
});
