/** Dependencies, arrays and workflows through REST, with a whole engine behind it. */
import { createHash } from "node:crypto";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";

import { afterAll, beforeAll, describe, expect, it } from "vitest";

import { parseSubmission } from "../../src/contract/rest/submission.ts";
import { createEngineWorld } from "../support/engine-world.ts";
import { eventually } from "../support/eventually.ts";
import { serveRest } from "../support/rest.ts";

const typeFiles = {
  far: `command = "true"\ntags = ["far"]`,
  render: `command = "true"\ntags = ["far"]\nallow_uploads = ["in"]
[[environment.optional]]\nname = "SCENE"`,
  pack: `command = "true"\ntags = ["far"]\noutputs = ["out"]`,
  probe: `command = "true"\n[[environment.optional]]\nname = "BASH_SIZE"`,
  near: `command = "true"`,
  reel: `[steps.cut]\ntype = "far"\neach = ["a", "b"]\n[steps.join]\ntype = "far"\nneeds = ["cut"]`,
  film: `[steps.own]\ncommand = "true"\ntags = ["far"]\n[steps.other]\ntype = "far"`,
};

async function startNode(options = {}) {
  const world = await createEngineWorld(options);
  for (const [name, text] of Object.entries(typeFiles)) {
    writeFileSync(join(world.types, `${name}.toml`), text);
  }
  const served = await serveRest({ ...world, control: world.engine.control });
  const caller = (token?: string) => async (method: string, path: string, given?: unknown) => {
    const asked = served.ask(method, path, {
      headers: token === undefined ? {} : { authorization: `Bearer ${token}` },
      body: typeof given === "object" ? JSON.stringify(given) : given,
    });
    // Some requests poll on the engine's clock, which stands still otherwise.
    const answer = await eventually("an answer", () =>
      Promise.race([asked, sleep(20).then(() => world.clock.run(100))]),
    );
    await world.clock.run(0);
    return { status: answer.status, body: answer.json() };
  };
  return { world, caller, stop: () => served.stop().then(() => world.dispose()) };
}

let node, admin, studio;
const submit = async (body, as = admin) => (await as("POST", "/task/", body)).body;
const count = async (query = "", as = admin) => (await as("GET", `/task/?count=1&${query}`)).body;

const launched = (id: string, members: number) =>
  eventually("the members exist", async () => (await count(`parent=${id}`)) === members);

async function upload(path: string, text: string, as = admin) {
  const sha256 = createHash("sha256").update(text).digest("hex");
  await as("PUT", `/blob/${sha256}`, text);
  return { path, sha256 };
}

beforeAll(async () => {
  node = await startNode();
  admin = node.caller();
  const fields = { scope: "submit", types: ["render", "pack", "probe", "film", "reel"] };
  studio = node.caller((await admin("POST", "/token/", fields)).body.token);
});
afterAll(() => node.stop());

describe("the fields of a submission", () => {
  it("keep the order of a matrix, and take one dependency as a string", () => {
    const array = { matrix: { Z: [0.1, true], A: ["x"] }, maxParallel: 2, range: null };
    expect(parseSubmission({ type: "t", array, after: "a", afterAny: ["b"] })).toMatchObject({
      after: [
        { task: "a", on: "success" },
        { task: "b", on: "always" },
      ],
      array: { maxParallel: 2, items: { axes: [{ values: ["0.1", "true"] }, { name: "A" }] } },
    });
  });

  it.each([
    { after: ["a"], afterFailure: "a" },
    { after: "" },
    { after: Array.from({ length: 101 }, (_, index) => `t${index}`) },
    { array: {} },
    { array: { range: "1-3", items: [] } },
    { array: { range: "1-1000001" } },
    { array: { range: "1-3", maxParallel: 0 } },
    { array: { range: "1-3", max_parallel: 1 } },
    { array: { matrix: { "A B": [1] } } },
    { array: { matrix: { BLANKET_ITEM: [1] } } },
    { array: { matrix: { A: [1] } }, environment: { A: 2 } },
    { array: { items: ["a\0"] } },
  ])("refuse case %#", async (fields) => {
    expect((await submit({ type: "far", ...fields })).code).toBe("FIELD_INVALID");
  });

  it.each([{ after: ["a"] }, { array: { range: "1" } }])(
    "%j is not for edits and schedules",
    async (fields) => {
      const { id } = await submit({ type: "far" });
      expect((await admin("PATCH", `/task/${id}`, fields)).body.error).toContain(
        "cannot be changed",
      );
      const schedule = { when: "@daily", task: { type: "far", ...fields } };
      expect((await admin("PUT", "/schedule/s", schedule)).body.error).toContain("workflow");
    },
  );
});

describe("a list", () => {
  it("links its items in any order, in preference to existing tasks", async () => {
    await submit({ type: "far", name: "build" });
    await submit({ type: "far", name: "nightly" });
    node.world.clock.advance(1);
    const old = await submit({ type: "far", name: "nightly" });
    const list = await submit([
      { type: "far", after: ["build", "k1"] },
      { type: "far", name: "build", afterAny: "key:k1" },
      { type: "far", key: "k1", name: "nightly", after: "nightly" },
    ]);
    const [, build, first] = list.map(({ task }) => task.id);
    expect(list.map(({ task }) => task.after.map(({ id }) => id))).toEqual([
      [build, first],
      [first],
      [old.id],
    ]);
  });

  it.each([
    [
      "FIELD_INVALID",
      [
        { name: "a", after: "b" },
        { name: "b", after: "a" },
      ],
      ["item 2", "item 3"],
    ],
    ["ID_AMBIGUOUS", [{ name: "a" }, { key: "a" }, { after: "a" }], ["item 2", "item 3"]],
    ["TASK_UNKNOWN", [{ after: "nothing" }], ["item 2"]],
  ])("is refused as a whole with %s", async (code, tasks, items) => {
    const before = await count();
    const list = [{}, ...tasks].map((task) => ({ type: "far", ...task }));
    expect(await submit(list)).toMatchObject({ code, details: { items } });
    expect(await count()).toBe(before);
  });

  it("refuses the dependents of a refused item, and takes the rest", async () => {
    const list = await submit([
      { type: "far", after: "second" },
      { type: "far", name: "second", after: "build" },
      { name: "build", priority: "high" },
      { type: "far" },
      null,
    ]);
    expect(list.map(({ status }) => status)).toEqual([400, 400, 400, 201, 400]);
    expect(list[1].details.items).toEqual(["item 3"]);
  });
});

it("a bulk cancel counts the dependents that it causes to be skipped as done", async () => {
  const chain = Array.from({ length: 100 }, (_, link) => ({
    type: "far",
    name: `link${link}`,
    labels: { chain: 1 },
    after: link === 0 ? [] : ["link0"],
  }));
  await submit(chain);
  const { body } = await admin("POST", "/task/bulk", {
    action: "cancel",
    filter: { label: "chain" },
  });
  expect(body).toMatchObject({ done: 100, failures: [] });
});

describe("a group", () => {
  it("has no logs or files", async () => {
    const { id } = await submit({ type: "far", array: { range: "1-2" } });
    const routes = ["log?follow=1", "log/bytes?follow=1", "log/raw", "log/tail", "archive.tar.gz"];
    for (const path of [...routes.map((route) => `/task/${id}/${route}`), `/results/${id}/`]) {
      expect((await admin("GET", path)).body, path).toMatchObject({
        code: "FILE_UNKNOWN",
        error: expect.stringContaining(`?parent=${id}`),
      });
    }
  });

  it("counts as one task in a bulk action, and keeps its id in a retry", async () => {
    const { id } = await submit({ type: "far", name: "bulky", array: { range: "1-3" } });
    await launched(id, 3);
    const bulk = async (action, filter) =>
      (await admin("POST", "/task/bulk", { action, filter })).body;
    expect(await bulk("pause", { parent: id, limit: 1 })).toMatchObject({ matched: 3, done: 1 });
    expect(await bulk("cancel", { name: "bulky" })).toMatchObject({ matched: 1, done: 1 });
    await node.world.reaches(id, "STOPPED");
    expect(await bulk("retry", { name: "bulky" })).toMatchObject({ matched: 1, done: 1 });
    expect((await admin("GET", "/task/?name=bulky")).body).toMatchObject([{ id }]);
  });
});

describe("a restricted token", () => {
  const codeOf = async (fields) => (await submit({ type: "render", ...fields }, studio)).code;

  it("depends only on tasks that it can see", async () => {
    const hidden = await submit({ type: "far", name: "twin" });
    const own = await submit({ type: "render", name: "twin" });
    expect(await codeOf({ after: hidden.id })).toBe("TASK_UNKNOWN");
    expect((await submit([{ type: "render", after: hidden.id }], studio)).code).toBe(
      "TASK_UNKNOWN",
    );
    expect((await submit({ type: "render", after: "twin" }, studio)).after).toMatchObject([
      { id: own.id },
    ]);
  });

  it("moves no files that the types do not allow", async () => {
    expect(await codeOf({ outputs: ["in"] })).toBe("SCOPE_EXCEEDED");
    expect(await codeOf({ after: (await submit({ type: "pack" }, studio)).id })).toBe(
      "SCOPE_EXCEEDED",
    );
  });

  it("sets only declared variables through a matrix or table", async () => {
    const table = async (text) => ({
      array: { each: "in/t.csv" },
      uploads: [await upload("in/t.csv", text, studio)],
    });
    expect(await codeOf({ array: { matrix: { BASH_ENV: ["x"] } } })).toBe("SCOPE_EXCEEDED");
    expect(await codeOf(await table("SCENE,BASH ENV\n1\n"))).toBe("SCOPE_EXCEEDED");
    expect(await codeOf({ array: { matrix: { SCENE: [1] } } })).toBeUndefined();
    expect(await codeOf(await table("SCENE\n1\n"))).toBeUndefined();
  });

  it.each([
    ["SCENE\n1\n", 201],
    ["BASH_ENV,SCENE\n1,1\n", 403],
  ])("retries the table %j only if it could have submitted it", async (text, status) => {
    const uploads = [await upload("t.csv", text)];
    const { id } = await submit({ type: "render", array: { each: "t.csv" }, uploads });
    await admin("PUT", `/task/${id}/cancel`);
    expect((await studio("PUT", `/task/${id}/retry`)).status).toBe(status);
  });

  it("inherits only declared variables", async () => {
    const { id } = await submit({ type: "probe", name: "bash" }, studio);
    const dependents = [];
    for (const as of [studio, admin])
      dependents.push(await submit({ type: "probe", after: id }, as));
    await node.world.reaches(id, "RUNNING");
    node.world.files.write(id, "blanket.output", "ENV=x\nSIZE=3");
    node.world.runner.end(id);
    const [own, theirs] = [
      await node.world.reaches(dependents[0].id, "RUNNING"),
      await node.world.reaches(dependents[1].id, "RUNNING"),
    ];
    expect(own.defaultEnv).toEqual({ BASH_SIZE: "3" });
    expect(theirs.defaultEnv).toEqual({ BASH_SIZE: "3", BASH_ENV: "x" });
  });

  it("hands out only its own uploads, to allowed paths", async () => {
    const handing = async ({ sha256, path }) => ({
      array: { uploads: "in/list" },
      uploads: [await upload("in/list", `${sha256}  ${path}\n`, studio)],
    });
    expect(await codeOf(await handing(await upload("in/a", "theirs")))).toBe("UPLOAD_INVALID");
    expect(await codeOf(await handing(await upload(".bashrc", "own", studio)))).toBe(
      "SCOPE_EXCEEDED",
    );
    expect(await codeOf(await handing(await upload("in/a", "own", studio)))).toBeUndefined();
  });

  it("hands out only such uploads in a retry too", async () => {
    const handing = async ({ sha256, path }) => ({
      array: { uploads: "in/list" },
      uploads: [await upload("in/list", `${sha256}  ${path}\n`, studio)],
    });
    const first = await handing(await upload("in/a", "own", studio));
    const { id } = await submit({ type: "render", ...first }, studio);
    await studio("PUT", `/task/${id}/cancel`);
    await node.world.reaches(id, "STOPPED");
    const retried = async (file) =>
      (await studio("POST", `/task/${id}/retry`, await handing(file))).body;
    expect((await retried(await upload("in/b", "only theirs"))).code).toBe("UPLOAD_INVALID");
    expect((await retried(await upload(".bashrc", "own", studio))).code).toBe("SCOPE_EXCEEDED");
    expect(await retried(await upload("in/b", "own", studio))).toHaveProperty("task");
  });

  it("sees no groups or members of other types", async () => {
    const hidden = await submit({ type: "far", array: { range: "1-2" } });
    expect((await count(`parent=${hidden.id}`, studio)).code).toBe("TASK_UNKNOWN");
    const { id } = await submit({ type: "film" }, studio);
    await launched(id, 2);
    expect(await count(`parent=${id}`, studio)).toBe(1);
    expect((await studio("GET", `/task/${hidden.id}/ranking`)).body.code).toBe("TASK_UNKNOWN");
    expect((await studio("GET", `/task/${id}/ranking`)).body).toMatchObject({
      total: 1,
      members: [{ step: "own" }],
    });
    expect((await studio("GET", `/task/${id}/steps`)).body).toMatchObject([
      { name: "own", task: expect.any(String) },
      { name: "other", task: null },
    ]);
  });
});

describe("the states of members", () => {
  const members = async (id: string, query = "", as = admin) =>
    (await as("GET", `/task/${id}/members?${query}`)).body;

  it("page through a million, of which few are launched", async () => {
    const { id } = await submit({ type: "far", array: { range: "0-4999995:5" } });
    await launched(id, 64);
    const view = await members(id, "offset=63&limit=2");
    expect(view.members).toEqual([
      { index: 315, state: "WAITING", task: expect.any(String) },
      { index: 320, state: "WAITING", task: null },
    ]);
    expect([view.total, view.parts.length, view.parts[99].waiting]).toEqual([1e6, 100, 1e4]);
    await admin("PUT", `/task/${id}/cancel`);
    await node.world.reaches(id, "STOPPED");
    expect((await members(id)).parts[0]).toMatchObject({ cancelled: 64, skipped: 9_936 });
  });

  it("keep the successes of a retried array, and replace its failures", async () => {
    // Earlier tests leave tasks running in every slot.
    await admin("POST", "/worker/", {});
    const { id } = await submit({ type: "near", array: { items: ["a", "b"], maxParallel: 1 } });
    const end = async (position: number, created: number, exitCode: number) => {
      await launched(id, created);
      const { task } = (await members(id)).members[position];
      await node.world.reaches(task, "RUNNING");
      node.world.runner.end(task, { exitCode });
    };
    await end(0, 1, 0);
    await end(1, 2, 1);
    await node.world.reaches(id, "ERROR");
    expect((await members(id, "limit=1")).parts).toMatchObject([{ succeeded: 1 }, { failed: 1 }]);
    await admin("PUT", `/task/${id}/retry`);
    await end(1, 3, 0);
    await node.world.reaches(id, "SUCCESS");
    expect((await members(id)).parts).toMatchObject([{ succeeded: 2, failed: 0, skipped: 0 }]);
  });

  it("need an array step in a workflow run, and hide the tasks of other types", async () => {
    const { id } = await submit({ type: "reel" }, studio);
    await launched(id, 2);
    for (const query of ["", "step=join", "step=cat"]) {
      expect(await members(id, query)).toMatchObject({ code: "QUERY_INVALID" });
    }
    expect((await members(id, "step=cut")).members[1].task).toEqual(expect.any(String));
    expect((await members(id, "step=cut", studio)).members[1].task).toBeNull();
  });
});

it("strict_environment covers the variables of a matrix or table", async () => {
  const strict = await startNode({ strictEnvironment: true });
  const as = strict.caller();
  const table = { array: { each: "t.csv" }, uploads: [await upload("t.csv", "PATH\n/x\n", as)] };
  const answers = await submit(
    [table, { array: { matrix: { PATH: ["/x"] } } }].map((one) => ({ type: "render", ...one })),
    as,
  );
  await strict.stop();
  expect(answers.map(({ code }) => code)).toEqual(["ENVIRONMENT_INVALID", "ENVIRONMENT_INVALID"]);
});

describe("the filter ids", () => {
  it("finds tasks and members, and narrows a bulk action", async () => {
    const group = await submit({ type: "far", array: { range: "1-2" } });
    await launched(group.id, 2);
    const [member] = (await admin("GET", `/task/?parent=${group.id}`)).body;
    const [one, other] = [await submit({ type: "far" }), await submit({ type: "far" })];
    const unknown = one.id.replace(/^.{8}/, "00000000");
    expect(await count(`ids=${[one.id, one.id, member.id, unknown].join()}`)).toBe(2);
    expect(await count(`ids=${one.id},${member.id}&parent=${group.id}`)).toBe(1);
    expect(await count(`ids=${one.id}`, studio)).toBe(0);
    const cancel = (ids) => admin("POST", "/task/bulk", { action: "cancel", filter: { ids } });
    expect((await cancel([one.id])).body).toEqual({ matched: 1, done: 1, failures: [] });
    expect(await count(`ids=${one.id},${other.id}&states=STOPPED`)).toBe(1);
    expect((await cancel([])).body.code).toBe("FIELD_INVALID");
    expect((await cancel([other.id.slice(0, 8)])).body.code).toBe("QUERY_INVALID");
  });
});

describe("gangs", () => {
  it.each([{ gang: 0 }, { gang: 1.5 }, { gang: 129 }, { gang: 2, array: { range: "1-2" } }])(
    "refuses %j",
    async (fields) => {
      const { status, body } = await admin("POST", "/task/", { type: "far", ...fields });
      expect([status, JSON.stringify(body)]).toEqual([400, expect.stringContaining("gang")]);
    },
  );

  it("can be the task of a schedule, unless that pins its runs", async () => {
    const schedule = { when: "@yearly", task: { type: "far", gang: 2 } };
    expect((await admin("PUT", "/schedule/gang", { ...schedule, nodes: 2 })).status).toBe(400);
    expect((await admin("PUT", "/schedule/gang", schedule)).status).toBe(201);
    expect((await admin("GET", "/schedule/gang")).body.task.gang).toBe(2);
    const [run] = (await admin("POST", "/schedule/gang/run")).body;
    expect(run.group).toMatchObject({ total: 2, gang: { hosts: [] } });
  });
});
