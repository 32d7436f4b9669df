/**
 * A token that is restricted to some task types runs nothing else, and learns nothing about other
 * tasks. Masked values cannot be recovered. Uses a whole engine behind REST.
 */
import { createHash } from "node:crypto";
import { writeFileSync } from "node:fs";
import { join } from "node:path";

import { afterAll, beforeAll, describe, expect, it } from "vitest";

import { contractRoutes } from "../../support/contract-routes.ts";
import { createEngineWorld } from "../../support/engine-world.ts";
import { multipartBody, serveRest } from "../../support/rest.ts";

const routes = await contractRoutes();
const typeFiles = {
  render: `command = "true"\ntags = ["far"]\n[[environment.optional]]\nname = "SCENE"`,
  convert: `command = "true"\ntags = ["far"]\nallow_uploads = ["in", "a.csv"]`,
  database: `command = "psql postgres://u:public@db postgres://u:$PW@db"
environment.default = [
  { name = "DB_PASSWORD", value = "hunter2", description = "kept" },
  { name = "DB_URL", value = "postgres://u:hunter3@db/" },
  { name = "COLOUR", value = "red" },
]`,
  mistyped: `command = "true"\nenvironment.default = [{ name = "API_KEY", value = "hunter4", type = "integer" }]`,
  misshapen: `command = "true"\nenv = ["DB_PASSWORD=hunter5"]
[environment]\nAPI_TOKEN = "hunter6"\ndefault = [{ name = "API_KEY", valeu = "hunter7" }]`,
  unparsable: `command = "true"\nenvironment.default = [{ name = "API_KEY", value = hunter8 }]`,
};

let world, served, render, convert, mine, other;

function caller(token?: string) {
  const authorization = token === undefined ? {} : { authorization: `Bearer ${token}` };
  return async (method: string, path: string, given?: unknown, headers = {}) => {
    const body =
      typeof given === "object" && !(given instanceof Uint8Array) ? JSON.stringify(given) : given;
    const answer = await served.ask(method, path, {
      headers: { ...authorization, ...headers },
      body,
    });
    const isJson = answer.headers["content-type"]?.startsWith("application/json");
    return { status: answer.status, text: answer.text, body: isJson ? answer.json() : undefined };
  };
}
const admin = caller();
const createToken = async (fields) => (await admin("POST", "/token/", fields)).body.token;
const submit = async (fields, as = admin) => (await as("POST", "/task/", fields)).body;
const sha256 = (text: string) => createHash("sha256").update(text).digest("hex");
const forbidden = { status: 403, body: { code: "SCOPE_EXCEEDED" } };

beforeAll(async () => {
  world = await createEngineWorld();
  for (const [name, text] of Object.entries(typeFiles)) {
    writeFileSync(join(world.types, `${name}.toml`), text);
  }
  served = await serveRest({ ...world, control: world.engine.control });
  render = caller(await createToken({ scope: "submit", types: ["render"] }));
  convert = caller(await createToken({ scope: "submit", types: ["convert", "render"] }));
  other = await submit({ type: "gpu", name: "shared", key: "theirs" });
  mine = await submit({ type: "render", name: "shared", environment: { SCENE: "1" } }, render);
});
afterAll(async () => {
  await served.stop();
  await world.dispose();
});

describe("creating a restricted token", () => {
  it("lists its types", async () => {
    expect((await admin("GET", "/token/")).body.map(({ types }) => types)).toEqual(
      expect.arrayContaining([["render"], ["convert", "render"]]),
    );
  });

  it.each([
    { scope: "admin", types: ["render"] },
    { scope: "submit", types: [] },
    { scope: "submit", types: [""] },
    { scope: "submit", types: ["*"] },
  ])("refuses %j", async (fields) => {
    expect((await admin("POST", "/token/", fields)).body.code).toBe("FIELD_INVALID");
  });

  it("keeps the scope", async () => {
    const reader = caller(await createToken({ scope: "read", types: ["render"] }));
    expect((await reader("GET", `/task/${mine.id}`)).status).toBe(200);
    expect(await reader("POST", "/task/", { type: "render" })).toMatchObject(forbidden);
  });
});

describe("routes", () => {
  const pathOf = (route, id) => route.path.replace(":id", id).replace("*", "x");

  it("are closed unless they declare support", async () => {
    const closed = routes.filter((route) => !route.isForRestricted && !route.isOpen);
    expect(closed.map(({ path }) => path)).toEqual(
      expect.arrayContaining([
        "/task/export",
        "/task/:id/checkpoint",
        "/worker/",
        "/metrics",
        "/health/report",
        "/backup",
        "/restore",
        "/restore/entries",
        "/restore/resume",
      ]),
    );
    for (const route of closed) {
      expect(await render(route.method, pathOf(route, mine.id)), route.path).toMatchObject(
        forbidden,
      );
    }
  });

  it("treat a task of another type exactly like one that does not exist", async () => {
    const withTask = routes.filter((route) => route.isForRestricted && route.path.includes(":id"));
    expect(withTask.length).toBeGreaterThan(20);
    const absent = "00000000-0000-8000-8000-000000000000";
    const pairs = [
      [other.id, absent],
      [other.id.slice(0, 8), "00000000"],
      ["key:theirs", "key:nobody"],
    ];
    for (const route of withTask) {
      for (const [hidden, missing] of pairs) {
        const ask = (id) =>
          render(route.method, pathOf(route, id), undefined, { "if-match": '"9"' });
        const { status, text } = await ask(hidden);
        expect([status, text.replaceAll(hidden, missing)], route.path).toEqual([
          404,
          (await ask(missing)).text,
        ]);
      }
    }
    expect((await render("GET", `/task/${other.id}?wait=1h`)).status).toBe(404);
    expect((await admin("GET", `/task/${other.id}`)).body.state).toBe("WAITING");
  });

  it("resolve a name or prefix among the token's own tasks", async () => {
    const stranger = caller(await createToken({ scope: "read" }));
    expect((await stranger("GET", "/task/shared")).body.code).toBe("ID_AMBIGUOUS");
    expect((await admin("GET", "/task/shared")).body.id).toBe(other.id);
    expect((await render("GET", "/task/shared/why")).body.task.id).toBe(mine.id);
    const many = Array.from({ length: 100 }, () => ({ type: "gpu" }));
    await admin("POST", "/task/", many);
    expect((await admin("GET", `/task/${mine.id[0]}`)).body.code).toBe("ID_AMBIGUOUS");
    expect((await render("GET", `/task/${mine.id[0]}`)).body.id).toBe(mine.id);
    expect((await render("GET", "/task/nothing")).text).not.toMatch(/\d/);
  });

  it("depend on the newest task of a name among the token's own tasks", async () => {
    const own = caller(await createToken({ scope: "submit", types: ["convert"] }));
    const tasks = [];
    for (const type of ["convert", "convert", "far"]) {
      world.clock.advance(1);
      tasks.push(await submit({ type, name: "n" }));
    }
    const next = await submit({ type: "convert", after: "n" }, own);
    expect(next.after).toMatchObject([{ id: tasks[1].id }]);
    for (const { id } of [next, ...tasks]) await admin("DELETE", `/task/${id}?force=true`);
  });

  it("list, count and change only its types", async () => {
    expect((await render("GET", "/task/")).body.map(({ id }) => id)).toEqual([mine.id]);
    for (const [query, count] of [
      ["", 1],
      ["types=gpu", 0],
      ["types=gpu,render", 1],
      ["search=theirs", 0],
    ]) {
      expect((await render("GET", `/task/?count=true&${query}`)).body).toBe(count);
    }
    const paused = await render("POST", "/task/bulk", { action: "pause", filter: {} });
    expect(paused.body).toMatchObject({ matched: 1, done: 1 });
    expect((await admin("GET", "/task/?states=PAUSED&count=true")).body).toBe(1);
    expect((await render("GET", "/task_type/")).body.map(({ name }) => name)).toEqual(["render"]);
    expect(await render("GET", "/task_type/gpu")).toMatchObject(forbidden);
    expect(Object.keys((await render("GET", "/node/")).body[0].types)).not.toContain("gpu");
  });

  it("list only archived tasks of its types", async () => {
    const ended = [await submit({ type: "gpu" }), await submit({ type: "render" })];
    for (const { id } of ended) await admin("PUT", `/task/${id}/cancel`);
    for await (const task of world.engine.control.export({})) await world.files.keep(task);
    expect((await admin("GET", "/task/archived")).body).toHaveLength(2);
    expect((await render("GET", "/task/archived")).body).toMatchObject([{ id: ended[1].id }]);
  });

  it("stream only its events", async () => {
    const token = await createToken({ scope: "read", types: ["render"] });
    const stream = await served.open("GET", "/events", {
      headers: { authorization: `Bearer ${token}` },
    });
    const hidden = await world.submit({ type: "plain" });
    await world.reaches(hidden.id, "RUNNING");
    expect((await admin("PUT", `/task/${hidden.id}/progress`, { progress: 5 })).status).toBe(200);
    const { id } = await submit({ type: "render" });
    let text = "";
    for await (const chunk of stream) if ((text += chunk).includes(id)) break;
    expect(text).not.toContain(hidden.id);
  });

  it("do not name the task that holds a key", async () => {
    const body = { type: "render", key: "theirs" };
    for (const { text } of [
      await render("POST", "/task/", body),
      await render("POST", "/task/", [body]),
    ]) {
      expect(text).toContain("KEY_REUSED");
      expect(text).not.toContain(other.id);
    }
  });
});

describe("input", () => {
  const unsafe = [
    { environment: { BASH_ENV: "$(id>&2)" } },
    { environment: { SCENE: "1", LD_PRELOAD: "x.so" } },
    { environment: { PATH: "." } },
    { cwd: "/tmp" },
  ];

  it.each([...unsafe, { type: "plain" }, { type: "absent" }])(
    "is refused in a submission: %j",
    async (fields) => {
      const body = { type: "render", ...fields };
      expect(await render("POST", "/task/", body)).toMatchObject(forbidden);
      expect((await render("POST", "/task/", [body])).body).toMatchObject([{ status: 403 }]);
      const form = multipartBody([{ name: "data", content: JSON.stringify(body) }]);
      expect(await render("POST", "/task/", form.body, form.headers)).toMatchObject(forbidden);
    },
  );

  it.each([...unsafe, { tags: [] }, { stdin: "x" }])(
    "is refused in an edit: %j",
    async (fields) => {
      expect(await render("PATCH", `/task/${mine.id}`, fields)).toMatchObject(forbidden);
    },
  );

  it("is accepted in an edit if the type declares it", async () => {
    const edit = { environment: { SCENE: "2" }, tags: ["far", "big"], priority: 3 };
    expect((await render("PATCH", `/task/${mine.id}`, edit)).body.defaultEnv).toEqual({
      SCENE: "2",
    });
  });

  it.each(unsafe)("is refused in a retry of another caller's task: %j", async (fields) => {
    const { id } = await submit({ type: "render", name: "again", ...fields });
    await render("PUT", `/task/${id}/cancel`);
    expect(await render("PUT", `/task/${id}/retry`)).toMatchObject(forbidden);
    const bulk = await render("POST", "/task/bulk", { action: "retry", filter: { name: "again" } });
    expect(bulk.body).toMatchObject({ matched: 1, done: 0 });
    expect((await render("DELETE", `/task/${id}`)).status).toBe(200);
  });
});

describe("uploads", () => {
  function upload(as, type: string, name: string, content = "text") {
    const data = { name: "data", content: JSON.stringify({ type }) };
    const { body, headers } = multipartBody([data, { name, content, filename: "f" }]);
    return as("POST", "/task/", body, headers);
  }

  it("are refused on every route unless the type allows them", async () => {
    expect(await upload(render, "render", "a.csv")).toMatchObject(forbidden);
    expect(await upload(convert, "render", "a.csv")).toMatchObject(forbidden);
    expect(await render("PUT", `/blob/${sha256("x")}`, "x")).toMatchObject(forbidden);
    for (const as of [render, convert]) {
      expect(await as("PUT", `/task/${mine.id}/files/a.csv`, "x")).toMatchObject(forbidden);
    }
  });

  it("go only to the allowed paths", async () => {
    for (const path of ["a.csv", "in/b/c"])
      expect((await upload(convert, "convert", path)).status).toBe(201);
    for (const path of ["run.sh", "input"])
      expect(await upload(convert, "convert", path)).toMatchObject(forbidden);
    const tree = [{ path: ".", sha256: sha256("text"), unpack: true }];
    expect(await convert("POST", "/task/", { type: "convert", uploads: tree })).toMatchObject(
      forbidden,
    );
  });

  it("of other types cannot be confirmed or taken by their hash", async () => {
    await upload(admin, "gpu", "private", "theirs");
    await upload(admin, "convert", "a.csv", "ours");
    const blobs = [sha256("theirs"), sha256("ours")];
    expect((await convert("POST", "/blob/missing", { blobs })).body.missing).toEqual([blobs[0]]);
    const body = { type: "convert", uploads: [{ path: "a.csv", sha256: blobs[0] }] };
    expect((await convert("POST", "/task/", body)).body.code).toBe("UPLOAD_INVALID");
    await convert("PUT", `/blob/${blobs[0]}`, "theirs");
    expect((await convert("POST", "/task/", body)).status).toBe(201);
  });
});

describe("a search", () => {
  it("needs each of its words in some field, and ignores spaces", async () => {
    const { id } = await submit({ type: "gpu", name: "nightly Ingest", labels: { crew: "data" } });
    for (const [search, count] of [
      ["crew=data ingest", 1],
      [" INGEST  nightly ", 1],
      ["ly inge", 1],
      ["crew=data export", 0],
      ["ingestcrew", 0],
      [`ingest ${id.slice(0, 8)}`, 1],
      [`ingest ${/\d/.exec(id)[0]}`, 0],
    ]) {
      const query = new URLSearchParams({ count: "true", search, words: "true" }).toString();
      expect((await admin("GET", `/task/?${query}`)).body).toBe(count);
    }
    // A script that removes the matches of a phrase must not get more.
    expect((await admin("GET", "/task/?count=true&search=ingest+nightly")).body).toBe(0);
  });
});

describe("masked values", () => {
  it("never match a search", async () => {
    const environment = { URL: "postgres://u:pw7x@db/frogs", API_KEY: "s3cr3t" };
    const { id } = await submit({ type: "gpu", environment });
    await admin("PUT", `/task/${id}/cancel`);
    for await (const task of world.engine.control.export({})) await world.files.keep(task);
    for (const [search, count] of [
      ["postgres://u:pw7", 0],
      ["x@db", 0],
      ["s3cr", 0],
      ["db/frogs", 1],
      ["db/frogs+s3cr", 0],
    ]) {
      expect((await admin("GET", `/task/?count=true&search=${search}`)).body).toBe(count);
      expect((await admin("GET", `/task/archived?search=${search}`)).body).toHaveLength(count);
      const bulk = { action: "remove", dryRun: true, filter: { search } };
      expect((await admin("POST", "/task/bulk", bulk)).body.matched).toBe(count);
    }
  });

  it("do not appear in a type, valid or not, or in its errors", async () => {
    expect((await admin("GET", "/task_type/")).text).not.toContain("hunter");
    for (const type of Object.keys(typeFiles)) {
      expect((await admin("GET", `/task_type/${type}`)).text).not.toContain("hunter");
      expect((await admin("POST", "/task/", { type, tags: ["far"] })).text).not.toContain("hunter");
    }
    expect((await admin("GET", "/task_type/database")).body).toMatchObject({
      command: "psql postgres://u:public@db postgres://u:$PW@db",
      environment: {
        default: [
          { name: "DB_PASSWORD", value: "***", description: "kept" },
          { value: "postgres://u:***@db/" },
          { value: "red" },
        ],
      },
    });
  });
});
