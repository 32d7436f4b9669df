/**
 * Goal: nobody from another machine does more than their token is for, on any route; what is tried
 * too often has to wait; and who changed something is written down.
 * Method: each route of the contract is asked with each kind of caller. A request that says that a
 * proxy passed it on counts as one from another machine, so that all of them can come by loopback.
 */
import { connect } from "node:net";

import { afterAll, beforeAll, describe, expect, it, onTestFinished } from "vitest";

import type { HttpOptions } from "../../../src/adapters/http-fastify/http-fastify.ts";
import type { Route } from "../../../src/contract/rest/route.ts";
import type { Bearer } from "../../../src/core/access/caller.ts";
import { covers, scopes, type Scope } from "../../../src/core/access/scope.ts";
import type { TaskId } from "../../../src/core/ids.ts";
import { adminToken } from "../../doubles/fake-access.ts";
import { contractRoutes } from "../../support/contract-routes.ts";
import { eventually } from "../../support/eventually.ts";
import { startRest, type Rest } from "../../support/rest.ts";
import { shownTask } from "../../support/shown.ts";
import { isChange } from "./changes.ts";

const routes = await contractRoutes();
const task = "00000001-0000-8000-8000-000000000000" as TaskId;
const bearers: readonly Bearer[] = [
  ...scopes.map((scope) => ({ kind: "token", name: scope, scope }) as const),
  { kind: "task", id: task },
];

async function start(options: Partial<HttpOptions> = {}): Promise<Rest> {
  const rest = await startRest(options);
  for (const bearer of bearers) {
    rest.control.bearers.set(bearer.kind === "task" ? "task" : bearer.name, bearer);
  }
  return rest;
}

async function startForTest(options: Partial<HttpOptions> = {}): Promise<Rest> {
  const rest = await start(options);
  onTestFinished(() => rest.stop());
  return rest;
}

let rest: Rest;
beforeAll(async () => {
  rest = await start();
});
afterAll(() => rest.stop());

const from = (address: string, token?: string): Record<string, string> => ({
  "x-forwarded-for": address,
  ...(token === undefined ? {} : { authorization: `Bearer ${token}` }),
});
const outside = (token?: string) => from("192.0.2.7", token);

/** Status and code, without reading what may go on for ever. */
async function outcome(
  { method, path }: Pick<Route, "method" | "path">,
  headers: Record<string, string>,
  asked = rest,
): Promise<readonly [status: number, code: string]> {
  const answer = await asked.open(method, path.replace(":id", "nothing").replace("*", "x"), {
    headers,
  });
  const status = answer.statusCode ?? 0;
  if (status < 400) {
    answer.destroy();
    return [status, ""];
  }
  let text = "";
  for await (const chunk of answer) text += String(chunk);
  return [status, (JSON.parse(text) as { code: string }).code];
}

const closedRoutes = routes.filter(({ isOpen }) => isOpen !== true);

describe.each(closedRoutes.map((route) => [`${route.method} ${route.path}`, route] as const))(
  "%s",
  (_name, route) => {
    const asked: Scope = route.scope ?? "admin";

    it("takes a token from other machines, and a good one", async () => {
      expect(await outcome(route, outside())).toEqual([401, "TOKEN_REQUIRED"]);
      // Another address each time: somebody who guesses has to wait.
      const guessing = from(`${route.method}${route.path}`, "wrong");
      expect(await outcome(route, guessing)).toEqual([401, "TOKEN_INVALID"]);
    });

    it(`takes the scope ${asked}, and no less`, async () => {
      for (const scope of scopes) {
        const [status, code] = await outcome(
          route,
          outside(scope === "admin" ? adminToken : scope),
        );
        if (covers(scope, asked)) expect([401, 403, 429]).not.toContain(status);
        else expect([status, code]).toEqual([403, "SCOPE_EXCEEDED"]);
      }
    });

    it("is closed to the token of another task", async () => {
      expect(await outcome(route, outside("task"))).toEqual([403, "SCOPE_EXCEEDED"]);
    });

    it("is open on the node's own machine, but for who shows a bad token there", async () => {
      expect([401, 403, 429]).not.toContain((await outcome(route, {}))[0]);
      const bad = { authorization: "Bearer wrong" };
      expect(await outcome(route, bad)).toEqual([401, "TOKEN_INVALID"]);
    });
  },
);

describe("the description of REST", () => {
  it("is for anybody, since a browser sends no token, as are only sign-in links", async () => {
    // A hook asks for its own secret instead; see webhooks.test.ts.
    expect(routes.filter(({ isHook }) => isHook).map(({ path }) => path)).toEqual(["/hook/:name"]);
    const open = routes.filter(({ isOpen, isHook }) => isOpen === true && !isHook);
    expect(open.map(({ path }) => path).toSorted()).toEqual([
      "/docs",
      "/openapi.json",
      "/token/link/:id",
      "/token/redeem",
    ]);
    for (const route of open) {
      // This one needs the code of a link; see sign-in-links.test.ts.
      const expected = route.path === "/token/redeem" ? [400, "FIELD_INVALID"] : [200, ""];
      for (const headers of [outside(), outside("read"), outside("task")]) {
        expect(await outcome(route, headers)).toEqual(expected);
      }
      const page = { ...outside(), origin: "http://evil.example" };
      expect(await outcome(route, page)).toEqual([403, "ORIGIN_FOREIGN"]);
      const guessing = from(`open${route.path}`, "wrong");
      expect(await outcome(route, guessing)).toEqual([401, "TOKEN_INVALID"]);
    }
  });
});

describe("a route that changes something", () => {
  it("is never open to those who may only read", () => {
    const changes = routes.filter(isChange);
    expect(changes.length).toBeGreaterThan(10);
    expect(changes.filter(({ scope }) => scope === "read")).toEqual([]);
  });

  it("is refused by a node that changes nothing, while all others are served", async () => {
    const readOnly = await startForTest({ readOnly: true });
    for (const route of routes) {
      const [status, code] = await outcome(route, {}, readOnly);
      if (!isChange(route)) expect(status).not.toBe(403);
      else expect([route.path, status, code]).toEqual([route.path, 403, "API_READ_ONLY"]);
    }
  });
});

describe("a good token", () => {
  it("opens HEAD as GET, and a path that is not there is said to be so", async () => {
    const head = async (token?: string) =>
      (await rest.ask("HEAD", "/task/", { headers: outside(token) })).status;
    expect([await head(), await head("read")]).toEqual([401, 200]);
    const nowhere = { method: "GET", path: "/nowhere" } as const;
    expect(await outcome(nowhere, outside())).toEqual([401, "TOKEN_REQUIRED"]);
    expect(await outcome(nowhere, outside("read"))).toEqual([404, "ROUTE_UNKNOWN"]);
  });

  it("does not help a page of another site, nor one that has rebound its name", async () => {
    const post = { method: "POST", path: "/task/" } as const;
    const page = { ...outside("admin"), origin: "http://evil.example" };
    expect(await outcome(post, page)).toEqual([403, "ORIGIN_FOREIGN"]);
    const rebound = { ...outside("admin"), host: "evil.example" };
    expect(await outcome(post, rebound)).toEqual([421, "HOST_FOREIGN"]);
  });
});

describe("a running task", () => {
  const progress = { method: "PUT", path: `/task/${task}/progress?progress=5` } as const;

  it("speaks of itself with the token from its environment, and of nothing else", async () => {
    const readOnly = await startForTest({ readOnly: true });
    for (const asked of [rest, readOnly]) {
      asked.control.put(shownTask({ id: task }));
      const own = { authorization: "Bearer task" };
      expect(await outcome(progress, own, asked)).toEqual([200, ""]);
      expect(await outcome({ method: "GET", path: `/task/${task}` }, own, asked)).toEqual([
        200,
        "",
      ]);
      for (const path of ["/task/", "/task/0", `/task/${task}/log`, `/results/${task}/`]) {
        expect(await outcome({ method: "GET", path }, own, asked)).toEqual([403, "SCOPE_EXCEEDED"]);
      }
      const end = { method: "DELETE", path: `/task/${task}` } as const;
      expect(await outcome(end, own, asked)).toEqual([403, "SCOPE_EXCEEDED"]);
    }
  });
});

describe("a node that is insecure", () => {
  it("lets anybody in, but tells them nothing that would outlast that", async () => {
    const open = await startForTest({ insecure: true });
    const post = (path: string) => outcome({ method: "POST", path }, outside(), open);
    expect((await post("/worker/"))[0]).toBe(201);
    expect(await post("/token/")).toEqual([403, "CALLER_FOREIGN"]);
    expect(await post("/cluster/join-token")).toEqual([403, "CALLER_FOREIGN"]);
    expect(await post("/cluster/rotate-secret")).toEqual([403, "CALLER_FOREIGN"]);
    const remove = { method: "DELETE", path: "/token/ci" } as const;
    expect(await outcome(remove, outside(), open)).toEqual([403, "CALLER_FOREIGN"]);
    expect(await outcome({ method: "GET", path: "/task/" }, outside("no"), open)).toEqual([
      401,
      "TOKEN_INVALID",
    ]);
  });
});

describe("who guesses tokens", () => {
  const look = { method: "GET", path: "/task/" } as const;

  it("has to wait after ten of them, with a good one too; others do not", async () => {
    const guessed = await startForTest();
    for (let guess = 0; guess < 10; guess += 1) {
      const [status] = await outcome(look, from("2001:db8::1", `guess-${guess}`), guessed);
      expect(status).toBe(401);
    }
    // Another address of the same host.
    const answer = await guessed.ask("GET", "/task/", { headers: from("2001:db8::2:1", "read") });
    expect([answer.status, answer.headers["retry-after"]]).toEqual([429, "60"]);
    expect(await outcome(look, from("2001:db8:1::1", "read"), guessed)).toEqual([200, ""]);
    expect(guessed.log.entries).toMatchObject([{ level: "warn", fields: { from: "2001:db8::1" } }]);
    guessed.clock.advance(60_000);
    expect(await outcome(look, from("2001:db8::1", "read"), guessed)).toEqual([200, ""]);
  });

  it("is not someone who repeats a revoked token", async () => {
    for (let count = 0; count < 11; count += 1)
      expect(await outcome(look, from("192.0.2.8", "revoked"))).toEqual([401, "TOKEN_INVALID"]);
    expect(await outcome(look, from("192.0.2.8", "read"))).toEqual([200, ""]);
  });

  it("on the node's own machine does not shut out the tasks there", async () => {
    for (let guess = 0; guess < 20; guess += 1) {
      expect(await outcome(look, { authorization: "Bearer no" })).toEqual([401, "TOKEN_INVALID"]);
    }
    expect(await outcome(look, { authorization: "Bearer read" })).toEqual([200, ""]);
  });

  it("behind a proxy that does not say for whom it asks does not shut them out either", async () => {
    const proxied = await startForTest();
    const behind = (token: string) => ({ via: "1.1 proxy", authorization: `Bearer ${token}` });
    for (let guess = 0; guess < 10; guess += 1) await outcome(look, behind("no"), proxied);
    expect((await outcome(look, behind("read"), proxied))[0]).toBe(429);
    expect(await outcome(look, { authorization: "Bearer read" }, proxied)).toEqual([200, ""]);
  });
});

describe("a task with the rights of its submitter", () => {
  const tokens = { method: "GET", path: "/token/" } as const;
  beforeAll(() => {
    rest.control.bearers.set(task, { kind: "token", name: "ada", scope: "submit", task });
  });

  it("has them with its credential, or if it only names itself", async () => {
    for (const headers of [{ authorization: `Bearer ${task}` }, { "blanket-task": task }])
      expect(await outcome(tokens, headers)).toEqual([403, "SCOPE_EXCEEDED"]);
    const explicit = { "blanket-task": task, authorization: "Bearer admin" };
    expect(await outcome(tokens, explicit)).toEqual([200, ""]);
  });

  it("has none on another machine", async () => {
    expect(await outcome(tokens, outside(task))).toEqual([401, "TOKEN_INVALID"]);
    const named = { ...outside(), "blanket-task": task };
    expect(await outcome(tokens, named)).toEqual([401, "TOKEN_REQUIRED"]);
  });
});

describe("a flood", () => {
  it("from one address is cut to its rate, from this machine it is not", async () => {
    const flooded = await startForTest({ requestsPerSecondMax: 3 });
    const look = { method: "GET", path: "/version" } as const;
    const statuses: number[] = [];
    for (let number = 0; number < 5; number += 1) {
      statuses.push((await outcome(look, outside("read"), flooded))[0]);
      expect(await outcome(look, {}, flooded)).toEqual([200, ""]);
    }
    expect(statuses).toEqual([200, 200, 200, 429, 429]);
    flooded.clock.advance(1_000);
    expect(await outcome(look, outside("read"), flooded)).toEqual([200, ""]);
  });
});

describe("the log", () => {
  it("says who changed what from where, with which result, and nothing of who only looks", async () => {
    const audited = await startForTest();
    const body = '{"type": "bash_task", "environment": {"PASSWORD": "hush"}}';
    await audited.ask("GET", "/task/?search=hush", { headers: outside("read") });
    await audited.ask("POST", "/task/?wait=0", { headers: outside("submit"), body });
    await audited.ask("PUT", "/node/rabbit/cordon?x=hush", { headers: outside("submit") });
    await audited.ask("DELETE", "/task/77", { headers: { host: "localhost" } });
    await audited.ask("PUT", `/task/${task}/progress?progress=5&note=hush`);
    expect(audited.log.entries.map(({ message, fields }) => [message, fields])).toEqual([
      [
        "audit",
        {
          kind: "audit",
          who: "submit",
          what: "POST /task/",
          from: "192.0.2.7",
          status: 201,
          made: `/task/${task}`,
        },
      ],
      [
        "audit",
        {
          kind: "audit",
          who: "submit",
          what: "PUT /node/rabbit/cordon",
          from: "192.0.2.7",
          status: 403,
        },
      ],
      [
        "audit",
        {
          kind: "audit",
          who: "local",
          user: "tester",
          uid: process.getuid(),
          what: "DELETE /task/77",
          from: "127.0.0.1",
          status: 404,
        },
      ],
    ]);
  });
});

describe("the log of changes", () => {
  it("does not miss who hangs up at once", async () => {
    const audited = await startForTest();
    const body = '{"attached": true}';
    const stream = await audited.open("POST", "/worker/", { body });
    stream.destroy();
    await eventually("it is written down", () => audited.log.entries.length > 0);
    expect(audited.log.entries).toMatchObject([
      { fields: { what: "POST /worker/", from: "127.0.0.1" } },
    ]);
  });

  it("has the submission of a local caller that reads no response", async () => {
    const audited = await startForTest();
    const body = '{"type": "bash_task"}';
    const head = `POST /task/ HTTP/1.1\r\nhost: localhost\r\ncontent-length: ${body.length}\r\n\r\n`;
    connect(Number(new URL(audited.url).port), "127.0.0.1")
      .end(head + body)
      .resume();
    await eventually("it is written down", () => audited.log.entries.length > 0);
    expect(audited.log.entries).toMatchObject([{ fields: { what: "POST /task/", status: 201 } }]);
  });

  it("has a task once it is taken, though the answer waits for its end", async () => {
    const audited = await startForTest();
    const asked = audited.ask("POST", "/task/?wait=24h", { body: '{"type": "bash_task"}' });
    await eventually("it is written down", () => audited.log.entries.length > 0);
    audited.control.end(task, "SUCCESS");
    expect((await asked).status).toBe(201);
    expect(audited.log.entries).toMatchObject([
      { fields: { what: "POST /task/", status: 201, made: `/task/${task}` } },
    ]);
  });
});

describe("access tokens", () => {
  it("are made, listed and removed; their secret is told once, and kept by no cache", async () => {
    const body = '{"scope": "submit", "name": "ci", "expires": "30d"}';
    const made = await rest.ask("POST", "/token/", { body });
    expect(made.headers["cache-control"]).toBe("no-store");
    expect([made.status, made.json()]).toMatchObject([
      201,
      { name: "ci", scope: "submit", createdBy: "local", token: "ci", untold: ["badger"] },
    ]);
    const listed = await rest.ask("GET", "/token/");
    expect(listed.json()).toMatchObject([{ name: "ci", scope: "submit" }]);
    expect(listed.text).not.toContain('"token"');
    expect((await rest.ask("DELETE", "/token/ci")).json()).toMatchObject({ name: "ci" });
    expect((await rest.ask("DELETE", "/token/ci")).status).toBe(404);
  });

  it.each([
    ["{}", "scope"],
    ['{"scope": "root"}', "scope"],
    ['{"scope": "read", "name": "a b"}', "name"],
    ['{"scope": "read", "name": "x\\r\\nkind: audit"}', "name"],
    ['{"scope": "read", "expires": "soon"}', "expires"],
    ['{"scope": "read", "expires": 0}', "expires"],
    ['{"scope": "read", "admin": true}', "admin"],
  ])("%s is refused for its %s", async (body, field) => {
    const answer = await rest.ask("POST", "/token/", { body });
    expect([answer.status, answer.json()]).toMatchObject([
      400,
      { code: "FIELD_INVALID", details: { field } },
    ]);
  });
});
