/**
 * Goal: with `accounts`, no route shows or changes a person's work for anybody but them and admins.
 * Method: a real root node, and curl as real users. Everything private of Alice's has the word
 * "canary", and each route is called by five callers.
 *
 * @module-tag smoke
 */
import { createHash } from "node:crypto";
import { writeFileSync } from "node:fs";
import { join } from "node:path";

import { afterAll, beforeAll, describe, expect, it } from "vitest";

import { createCli, type Started } from "../support/cli.ts";
import { eventually } from "../support/eventually.ts";
import { skipUnless } from "../support/needs.ts";
import { canRun } from "../support/systems/box.ts";
import { canaryData, type RouteRule, routeRules } from "../support/systems/route-rules.ts";
import { startSharedNode, type Who } from "../support/systems/shared-node.ts";

const declared = '[[environment.required]]\nname = "WORD"';
const types = {
  pooled: `command = "sleep 600"\n[concurrency]\nlimit = 1\nper = "WORD"\n${declared}`,
  flow: `${declared}\n[steps.one]\ncommand = 'echo "$WORD"'`,
};
const alice: Who = { user: "alice" };
const admin: Who = { user: "boss" };
const content = "canary in a file";
const sha256 = createHash("sha256").update(content).digest("hex");

let lab: Awaited<ReturnType<typeof startSharedNode>>;
let outsiders: Record<string, Who>;
let entered: Started | undefined;
const ids: Record<string, string> = {};

const job = (command: string) => ({
  type: "bash_task",
  environment: { DEFAULT_COMMAND: command, WORD: "canary" },
  labels: { word: "canary" },
  uploads: [{ path: "canary.txt", sha256 }],
});
const submit = async (body: object, who = alice) => (await lab.ask(who, "POST /task/", body)).id;
const waiting = () => submit({ ...job("true"), tags: ["nowhere"] });

async function schedule(name: string) {
  await lab.ask(alice, `PUT /schedule/${name}`, { when: "@yearly", task: job("true") });
  return name;
}

/** Does nothing if the data set exists. */
async function putCats() {
  const { manifest, packed, files } = canaryData;
  const path = join(lab.directory, "manifest.gz");
  writeFileSync(path, packed);
  await lab.ask(alice, `PUT /blob/${manifest}`, `@${path}`);
  const [{ sha256: hash, sizeBytes, bytes }] = files;
  await lab.ask(alice, `PUT /data/cats/upload/${manifest}`, `${hash} 0 ${sizeBytes}\n${bytes}`);
  await eventually("the data set exists", async () => {
    return (await lab.ask(alice, "POST /data/cats/upload", { manifest })).state === "done";
  });
  return "cats";
}

async function submitWork() {
  await lab.ask(alice, `PUT /blob/${sha256}`, content);
  const array = { items: ["canary-1", "canary-2"] };
  const ended = {
    ended: {
      ...job('echo canary; echo word=canary >"$BLANKET_OUTPUT"'),
      key: "canary",
      name: "finished",
    },
    failed: { ...job("true"), outputs: ["canary.out"] },
    array: { ...job("true"), array },
    packs: { ...job("true"), array: { ...array, pack: 2 } },
    workflow: { type: "flow", environment: { WORD: "canary" } },
  };
  for (const [name, body] of Object.entries(ended)) ids[name] = await submit(body);
  for (const id of Object.values(ids)) await lab.node.reaches(id, "SUCCESS", "ERROR");
  ids.pack = (await lab.ask(alice, `GET /task/?parent=${ids.packs}`))[0].id;
  const pooled = { type: "pooled", environment: { WORD: "canary" } };
  ids.running = (await lab.node.reaches(await submit(pooled), "RUNNING")).id;
  await submit(pooled);
  await schedule("nightly");
  const link = "ln -s /bin/sleep canary";
  await createCli(lab.node.url).output("exec", ids.running, "--", "sh", "-c", link);
  entered = createCli(lab.node.url).start(["exec", ids.running, "--", "./canary", "600"]);
  await eventually(
    "exec is open",
    async () => (await lab.ask(alice, "GET /node/rabbit/commands")).commands.length > 0,
  );
}

async function findOutsiders() {
  const bob: Who = { user: "bob" };
  // A log masks the whole token.
  const environment = { DEFAULT_COMMAND: 'echo "${BLANKET_SUBMITTER_TOKEN/_/-}"; sleep 600' };
  const id = await submit({ type: "bash_task", environment }, bob);
  const credential = await eventually("the task prints its credential", async () =>
    /blanket-submitter_\S+/
      .exec((await lab.call(bob, `GET /task/${id}/log/raw`)).text)?.[0]
      .replace("-", "_"),
  );
  const { token } = await lab.ask(admin, "POST /token/", {
    scope: "submit",
    name: "alice",
    user: "alice",
  });
  const headers = [`Blanket-Task: ${ids.running}`];
  return {
    "a colleague": { ...bob, headers },
    "a colleague's task": { ...bob, token: credential },
    "a token without a person": { user: "guest", token, headers } satisfies Who,
  };
}

let schedules = 0;

/** A change gets a task or a schedule of its own. */
async function requestFor(route: string, { who, on, query }: RouteRule): Promise<string> {
  // The unknown parameter is refused after the caller has been admitted, so nothing changes.
  if (who === "admin") return `${route.replaceAll(/:\w+|\*/g, ids.ended)}?unknown=1`;
  if (route.includes(" /data/")) {
    const path = route.replace(":name", await putCats()).replace(":manifest", canaryData.manifest);
    return query ? `${path}?${query}` : path;
  }
  const isChange = who === "owner" && !route.startsWith("GET") && on === undefined;
  const isSchedule = route.includes(" /schedule/");
  const name = isChange && isSchedule ? await schedule(`s${schedules++}`) : "nightly";
  return `${route}${query ? `?${query}` : ""}`
    .replace("/node/:id", "/node/rabbit")
    .replace(":id", isChange && !isSchedule ? await waiting() : ids[on ?? "ended"])
    .replace(":name", isSchedule ? name : "pooled")
    .replace(":sha256", sha256)
    .replace("*", "canary.txt");
}

/** While it waits, Alice's task reports progress, which a stream of events carries. */
async function answerTo(who: Who, request: string, { body }: RouteRule) {
  const path = `/task/${ids.running}/progress`;
  const report = () =>
    lab.node.request("PUT", path, { progress: Date.now() % 100, note: "canary" });
  const timer = setInterval(() => void report(), 300);
  const sent = body && JSON.parse(JSON.stringify(body).replace(":id", ids.ended));
  return lab.call(who, request, sent).finally(() => clearInterval(timer));
}

describe("with accounts", () => {
  skipUnless(canRun("curl"), "a box and curl");
  beforeAll(async () => {
    lab = await startSharedNode(types);
    await submitWork();
    outsiders = await findOutsiders();
  });
  afterAll(async () => {
    entered?.child.kill();
    await lab?.stop();
  });

  it.each(Object.entries(routeRules))("%s follows its rule", async (route, rule) => {
    const request = await requestFor(route, rule);
    const refusals = Object.entries(outsiders).map(async ([caller, who]) => {
      const { status, text } = await answerTo(who, request, rule);
      expect(text, caller).not.toMatch(/canary|"done":[1-9]|"archive":/);
      expect(status === 403, `${caller}: ${status} ${text}`).toBe(rule.who !== "all");
      expect(status, caller).not.toBe(401);
    });
    await Promise.all(refusals);
    for (const who of [alice, admin]) {
      const { status, text } = await answerTo(who, await requestFor(route, rule), rule);
      expect(status === 403, `${who.user}: ${text}`).toBe(rule.who === "admin" && who === alice);
      expect([0, 401, 500]).not.toContain(status);
      expect(text).toContain(rule.reveals ? "canary" : "");
    }
  });

  it.each(["search=canary", "label=word=canary", "label=word"])(
    "%s finds only one's own tasks",
    async (query) => {
      const count = (who: Who) => lab.ask(who, `GET /task/?count=true&${query}`);
      expect(await count(alice)).toBeGreaterThan(0);
      for (const who of Object.values(outsiders)) expect(await count(who)).toBe(0);
    },
  );

  it("hides an item of a pack, and a task that a colleague waits for", async () => {
    for (const query of [`${ids.pack}?item=1`, `${ids.running}?wait=0.1`]) {
      expect((await lab.call(alice, `GET /task/${query}`)).text).toContain("canary");
      expect((await lab.call({ user: "bob" }, `GET /task/${query}`)).text).not.toContain("canary");
    }
  });

  it("makes a data set only from one's own results", async () => {
    const bob: Who = { user: "bob" };
    const body = { task: ids.ended };
    expect((await lab.call(bob, "POST /data/taken/import", body)).status).toBe(403);
    await eventually("the data set exists", async () => {
      return (await lab.ask(alice, "POST /data/kept/import", body)).state === "done";
    });
    const file = "GET /data/kept/file?path=canary.txt";
    expect((await lab.call(alice, file)).text).toContain(content);
    expect((await lab.call(bob, file)).status).toBe(403);
  });

  it("keeps a submitted file from a colleague", async () => {
    const toml =
      'environment.default = [{ name = "A", value = "canary" }]\nsteps.canary.command = "echo canary"';
    const digest = createHash("sha256").update(toml).digest("hex");
    await lab.ask(alice, `PUT /blob/${digest}`, toml);
    const body = { type: "./own.toml", uploads: [{ path: ".blanket/type.toml", sha256: digest }] };
    const id = await submit(body);
    await lab.node.reaches(id, "SUCCESS");
    const file = `/task/${id}/files/.blanket/type.toml`;
    expect((await lab.call(alice, `GET ${file}`)).text).toContain(toml);
    const bob: Who = { user: "bob" };
    const ofTask = [
      file,
      `/task/${id}`,
      `/task/${id}/steps`,
      `/task/?parent=${id}`,
      "/task/?members=true",
    ];
    for (const path of [...ofTask, "/task_type/", "/task_type/.%2Fown.toml"])
      expect((await lab.call(bob, `GET ${path}`)).text).not.toMatch(new RegExp(`canary|${digest}`));
    expect((await lab.call(bob, "POST /task/", body)).text).toContain("UPLOAD_INVALID");
    await lab.ask(alice, "PUT /schedule/own", { when: "@yearly", task: body });
    expect(await lab.ask(alice, "GET /schedule/own/file")).toMatchObject({
      file: "own.toml",
      toml,
    });
    expect((await lab.call(bob, "GET /schedule/own/file")).status).toBe(403);
  });

  // An import lost permissions in apache/streampipes#3887.
  it("imports a token's scheduled file without the admin's trust or account", async () => {
    const holder = { user: "guest", token: outsiders["a token without a person"].token } as const;
    const toml = 'steps.a.type = "later"';
    const digest = createHash("sha256").update(toml).digest("hex");
    await lab.ask(admin, "PUT /task_type/later", { toml: 'command = "true"' });
    await lab.ask(holder, `PUT /blob/${digest}`, toml);
    const task = { type: "./own.toml", uploads: [{ path: ".blanket/type.toml", sha256: digest }] };
    await lab.ask(holder, "PUT /schedule/filed", { when: "@yearly", task });
    const exported = await lab.ask(admin, "GET /export/definitions");
    const { name: _name, ...body } = exported.schedules.find(({ name }) => name === "filed");
    expect.soft(await lab.ask(admin, "PUT /schedule/copy", body)).not.toHaveProperty("account");
    const [run] = await lab.ask(admin, "POST /schedule/copy/run");
    await lab.node.reaches(run.id, "SUCCESS");
    await lab.ask(admin, "PUT /secret/KEY", { value: "correct horse" });
    await lab.ask(admin, "PUT /task_type/later", { toml: 'command = "true"\nsecrets = ["KEY"]' });
    expect((await lab.call(admin, "POST /schedule/copy/run")).status).toBe(403);
    const claimed = { ...body, fileAuthor: { owner: "boss", isAdmin: true } };
    expect((await lab.call(holder, "PUT /schedule/filed", claimed)).status).toBe(403);
  });

  it("hides a schedule's sealed environment, and keeps its task from others", async () => {
    const task = {
      ...job("true"),
      uploads: [],
      cwd: "/tmp",
      sealedEnvironment: { WORD: "unseen" },
    };
    const body = { when: "@yearly", task };
    await lab.ask(alice, "PUT /schedule/sealed", body);
    for (const who of [admin, outsiders["a colleague"]]) {
      expect((await lab.call(who, "PUT /schedule/sealed", body)).status).toBe(403);
      const patch = { task: { cwd: "/" } };
      expect((await lab.call(who, "PATCH /schedule/sealed", patch)).status).toBe(403);
    }
    const paused = await lab.ask(admin, "PATCH /schedule/sealed", { paused: true });
    expect(paused.task.hasSealedEnvironment).toBe(true);
    const exported = await lab.ask(admin, "GET /export/definitions");
    const own = await lab.ask(alice, "GET /schedule/sealed");
    expect(JSON.stringify([paused, exported, own])).not.toMatch(/unseen|\.blanket\/environment/);
  });

  it("names what someone has left behind only to an admin", async () => {
    await lab.ask(admin, "PUT /schedule/left", {
      when: "@yearly",
      task: job("true"),
      account: "gone",
    });
    const route = "GET /cluster/accounts/risks";
    expect((await lab.call(admin, route)).text).toContain("orphaned-schedule");
    for (const request of [route, "GET /ops/status/"])
      expect((await lab.call(alice, request)).text).not.toMatch(/orphaned-|password-readable/);
  });

  it("shows a colleague what the queue needs, under the usual keys", async () => {
    const own = await lab.ask(alice, `GET /task/${ids.running}`);
    const seen = await lab.ask({ user: "bob" }, `GET /task/${ids.running}`);
    expect(seen).toMatchObject({
      private: true,
      owner: "alice",
      state: "RUNNING",
      node: "rabbit",
      startedAt: own.startedAt,
    });
    expect(Object.keys(seen)).toEqual(expect.arrayContaining(Object.keys(own)));
  });
});
