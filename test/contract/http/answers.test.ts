/**
 * Goal: programs find in answers what they look for, and the types of core are those that the
 * contract describes. Method: requests over real sockets against a fake product, whose facts a test
 * sets; and the compiler. That all answers are as described is tested with operations.test.ts.
 */
import type { Static } from "typebox";
import { afterAll, beforeAll, describe, expect, expectTypeOf, it } from "vitest";

import type { AssignmentAnswer } from "../../../src/contract/routes/external.ts";
import type { Members, Step } from "../../../src/contract/routes/group.ts";
import type { Node } from "../../../src/contract/routes/node-schema.ts";
import type { Task } from "../../../src/contract/routes/task.ts";
import type { WhyAnswer } from "../../../src/contract/routes/tasks.ts";
import type { Worker } from "../../../src/contract/routes/workers.ts";
import type { MembersView, StepView } from "../../../src/core/group/view.ts";
import type { NodeView } from "../../../src/core/membership/node-view.ts";
import type { Why } from "../../../src/core/placement/explanation.ts";
import type { TaskView } from "../../../src/core/task/task-view.ts";
import type { WorkerView } from "../../../src/core/worker.ts";
import type { Assignment } from "../../../src/ports/control/external-workers.ts";
import { startRest, type Rest } from "../../support/rest.ts";

let rest: Rest;
beforeAll(async () => {
  rest = await startRest();
});
afterAll(() => rest.stop());

describe("what is asked for by programs", () => {
  it("GET /task_type/ says what the file says beside what is known of it", async () => {
    const answer = await rest.ask("GET", "/task_type/bash_task");
    expect(answer.json()).toEqual({
      command: "true",
      name: "bash_task",
      source: "file",
      overridesCluster: false,
      paused: false,
      configFile: "/types/bash_task.toml",
      versionHash: "d".repeat(64),
      loadedTs: 1_764_000_000,
      valid: false,
      problems: [{ message: "no such executor", key: "executor", line: 1, column: 2 }],
      nodes: { rabbit: "d".repeat(64) },
    });
    const unknown = await rest.ask("GET", "/task_type/nope");
    expect([unknown.status, (unknown.json() as { code: string }).code]).toEqual([
      404,
      "TYPE_NOT_FOUND",
    ]);
  });

  it("GET /health/ready tells a node that has just joined from one that stops", async () => {
    const { status } = rest.control;
    rest.control.status = () => ({ ...status(), ready: false, syncing: true });
    const answer = await rest.ask("GET", "/health/ready");
    rest.control.status = status;
    expect(answer.status).toBe(503);
    expect(answer.json()).toMatchObject({ code: "NODE_SYNCING" });
  });

  it("GET /task_type/ says that a type loads which another node has", async () => {
    const [here] = await rest.control.types();
    const { types } = rest.control;
    rest.control.types = async () => (here === undefined ? [] : [{ ...here, problems: [] }]);
    const answer = await rest.ask("GET", "/task_type/");
    rest.control.types = types;
    expect(answer.json()).toMatchObject([{ name: "bash_task", valid: true }]);
  });

  it("GET /health/ready says 503 and what is missing", async () => {
    rest.control.ready = false;
    const answer = await rest.ask("GET", "/health/ready");
    rest.control.ready = true;
    expect([answer.status, answer.headers["retry-after"]]).toEqual([503, "1"]);
    expect(answer.json()).toMatchObject({ details: { problems: ["it starts."] } });
    expect((await rest.ask("GET", "/health/live")).status).toBe(200);
  });

  it("GET /metrics counts what was refused, by code, and times what was answered", async () => {
    await rest.ask("GET", "/task/", { headers: { host: "evil.example" } });
    const { text } = await rest.ask("GET", "/metrics");
    expect(text).toContain("requests_refused_total{HOST_FOREIGN} 1");
    expect(rest.metrics.observed("http_request_seconds").length).toBeGreaterThan(0);
  });
});

/** As TypeBox writes types: without `readonly`. */
type Plain<T> = T extends readonly (infer E)[]
  ? Plain<E>[]
  : T extends object
    ? { -readonly [K in keyof T]: Plain<T[K]> }
    : T;

it("the types of core are those of the schemas", () => {
  expectTypeOf<Static<typeof Task>>().toEqualTypeOf<Plain<TaskView>>();
  expectTypeOf<Static<typeof Step>>().toEqualTypeOf<Plain<StepView>>();
  expectTypeOf<Static<typeof Members>>().toEqualTypeOf<Plain<MembersView>>();
  expectTypeOf<Static<typeof Worker>>().toEqualTypeOf<Plain<WorkerView>>();
  expectTypeOf<Static<typeof Node>>().toEqualTypeOf<Plain<NodeView>>();
  expectTypeOf<Static<typeof WhyAnswer>>().toEqualTypeOf<Plain<Why>>();
  expectTypeOf<Static<typeof AssignmentAnswer>>().toEqualTypeOf<Plain<Assignment>>();
  expect(true).toBe(true);
});
