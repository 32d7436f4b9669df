/**
 * Goal: only a login or a token's account decides as whom a task runs, and no side door leads to a
 * colleague's work or to a secret.
 * Method: a real root node, and curl as real users.
 *
 * @module-tag smoke
 */
import { spawnSync } from "node:child_process";
import { createHash } from "node:crypto";
import { existsSync, mkdirSync, symlinkSync, writeFileSync } from "node:fs";
import { join } from "node:path";

import { afterAll, beforeAll, describe, expect, it } from "vitest";

import { eventually } from "../support/eventually.ts";
import { skipUnless } from "../support/needs.ts";
import { canRun, clientsOf } from "../support/systems/box.ts";
import {
  accountSettings,
  startSharedNode,
  type Who,
  withUsers,
} from "../support/systems/shared-node.ts";

const word = '[[environment.default]]\nname = "WORD"\nvalue = "x"';
const types = {
  deploy: `command = 'id -un; printenv BLANKET_SUBMITTER_TOKEN || true'\nsecrets = ["PASSWORD"]\n${word}`,
  nested: '[steps.one]\ntype = "deploy"',
  inline: '[steps.one]\ncommand = "id -un"\nsecrets = ["PASSWORD"]',
};
const root: Who = { user: "root" };
const alice: Who = { user: "alice" };
const bob: Who = { user: "bob" };
const job = (command = "id -un") => ({
  type: "bash_task",
  environment: { DEFAULT_COMMAND: command },
});
const hashOf = (text: string) => createHash("sha256").update(text).digest("hex");

let lab: Awaited<ReturnType<typeof startSharedNode>>;

const submit = (who: Who, body: object = job()) => lab.ask(who, "POST /task/", body);
const statusOf = async (...request: Parameters<typeof lab.call>) =>
  (await lab.call(...request)).status;
const logOf = async (id: string) => (await lab.call(root, `GET /task/${id}/log/raw`)).text.trim();

async function outputOf({ id }: { id: string }) {
  await lab.node.reaches(id, "SUCCESS");
  return logOf(id);
}

async function holderOf(fields: object): Promise<Who> {
  const { token } = await lab.ask(root, "POST /token/", { scope: "submit", ...fields });
  return { user: "guest", token };
}

function startWith(settings: string, data = "bad") {
  const config = join(lab.directory, "bad.conf");
  writeFileSync(config, settings);
  const [program = "", ...args] = withUsers(lab.directory);
  args.push("node", "--config", config, "--data", join(lab.directory, data));
  return spawnSync(program, args, { encoding: "utf8", timeout: 60_000 });
}

describe("with accounts", () => {
  skipUnless(canRun("curl"), "a box and curl");
  beforeAll(async () => {
    lab = await startSharedNode(types);
  });
  afterAll(() => lab?.stop());

  it.each([
    ['accounts = ["root"]\ntask_user = "worker"', /root.*system account/],
    ['accounts = ["bob"]\ntask_user = "bob"', /bob.*is task_user/],
    ['accounts = ["@"]', /accounts.*not the name/],
    ['accounts = ["@lab"]', /set task_user/],
    [`${accountSettings}\nlocal_access = "all"`, /local_access/],
    [`${accountSettings}\ninsecure = true`, /insecure/],
  ])("a node refuses to start with %j", (text, cause) => {
    expect(startWith(text)).toMatchObject({ status: 2, stderr: expect.stringMatching(cause) });
  });

  it("a node refuses a data directory in which a former user has left a link", () => {
    mkdirSync(join(lab.directory, "linked"));
    symlinkSync(
      join(lab.directory, "../anybody-can-create-this"),
      join(lab.directory, "linked/results"),
    );
    expect(startWith(accountSettings, "linked")).toMatchObject({
      status: 2,
      stderr: expect.stringContaining("results is a link"),
    });
  });

  it("ends a person's unmarked daemon with their task, beside a colleague's older task", async () => {
    await lab.node.reaches((await submit(bob, job("sleep 600"))).id, "RUNNING");
    const daemon = "(setsid env -i sh -c 'echo $$ >pid; exec sleep 600' >/dev/null 2>&1 &)";
    const pid = await outputOf(
      await submit(alice, job(`${daemon}; until grep -s . pid; do sleep 0.1; done`)),
    );
    await expect.poll(() => existsSync(`/proc/${pid}`), { timeout: 20_000 }).toBe(false);
  });

  it("admits listed people, but no system account in their group", async () => {
    expect(await lab.ask(alice, "GET /whoami")).toMatchObject({
      account: "alice",
      scope: "submit",
      own: true,
      maxPriority: 0,
    });
    expect(await lab.ask({ user: "boss" }, "GET /whoami")).toMatchObject({
      account: "boss",
      scope: "admin",
    });
    for (const user of ["guest", "service", "worker"] as const)
      expect(await statusOf({ user }, "GET /whoami")).toBe(401);
    expect(await statusOf(alice, "POST /task/", { ...job(), priority: 1 })).toBe(403);
  });

  it("takes the person from a login or a token's account, and from nothing else", async () => {
    const own = await submit(alice);
    const headers = [`Blanket-Task: ${own.id}`];
    const userOf = async (who: Who) => outputOf(await submit({ ...who, headers }));
    expect(await outputOf(own)).toBe("alice");
    expect(await userOf(bob)).toBe("bob");
    expect(await userOf(root)).toBe("worker");
    expect(await userOf(await holderOf({ name: "alice", user: "alice" }))).toBe("worker");
    expect(await userOf(await holderOf({ account: "alice" }))).toBe("alice");
    expect(await userOf(await holderOf({ account: "bob", types: ["bash_task"] }))).toBe("bob");
    expect(await outputOf(await lab.ask({ user: "boss" }, `PUT /task/${own.id}/retry`))).toBe(
      "alice",
    );
    for (const account of ["root", "worker", "guest", "alcie", "4101", "-s"])
      expect(await statusOf(root, "POST /token/", { scope: "submit", account }), account).toBe(400);
  });

  it.each([
    [alice, "alice"],
    [root, "worker"],
  ] as const)("accepts the credential of a task of %j only from %s", async (who, user) => {
    // A log masks the whole token.
    const { id } = await submit(who, job('echo "${BLANKET_SUBMITTER_TOKEN/_/-}"; sleep 600'));
    const token = await eventually("it prints", async () =>
      /^blanket-\S+/.exec(await logOf(id))?.[0].replace("-", "_"),
    );
    expect(await outputOf(await submit({ user, token }))).toBe(user);
    expect(await statusOf({ ...bob, token }, "GET /task/")).toBe(401);
    const host = "192.0.2.64";
    await clientsOf({})("ip", "address", "replace", `${host}/32`, "dev", "lo", "scope", "host");
    expect(await statusOf({ user, token, host }, "GET /task/")).toBe(200);
    expect(await statusOf({ ...bob, token, host }, "GET /task/")).toBe(401);
  });

  it("gives each person their own keys and names", async () => {
    const body = { ...job(), key: "sweep", name: "train" };
    const tasks = [await submit(alice, body), await submit(bob, body)];
    expect(await Promise.all(tasks.map(outputOf))).toEqual(["alice", "bob"]);
    for (const [index, who] of [alice, bob].entries()) {
      const { id } = tasks[index];
      expect(await submit(who, body)).toMatchObject({ id });
      for (const reference of ["key:sweep", "train"]) {
        expect(await lab.ask(who, `GET /task/${reference}`)).toMatchObject({ id });
        expect(await submit(who, { ...job(), after: reference })).toMatchObject({
          after: [{ id }],
        });
      }
    }
    expect(await statusOf(bob, "POST /task/", { ...job(), after: tasks[0].id })).toBe(403);
    expect((await lab.call(bob, "POST /task/", [{ ...job(), after: tasks[0].id }])).text).toContain(
      "SCOPE_EXCEEDED",
    );
  });

  it("does not give an upload to a colleague who knows its hash", async () => {
    const sha256 = hashOf("draft");
    const list = `${sha256}  draft\n`;
    const task = { ...job(), uploads: [{ path: "draft", sha256 }] };
    await lab.ask(alice, `PUT /blob/${sha256}`, "draft");
    for (const [who, isFound] of [
      [alice, true],
      [bob, false],
    ] as const) {
      await lab.ask(who, `PUT /blob/${hashOf(list)}`, list);
      const { id } = await submit(who, { ...job(), tags: ["nowhere"] });
      const statuses = [
        await statusOf(who, "POST /task/", task),
        await statusOf(who, `PATCH /task/${id}`, { uploads: task.uploads }),
        await statusOf(who, `PUT /schedule/draft-${who.user}`, { when: "@yearly", task }),
        await statusOf(who, "POST /task/", {
          ...job(),
          array: { uploads: "list" },
          uploads: [{ path: "list", sha256: hashOf(list) }],
        }),
      ];
      expect(statuses).toEqual(isFound ? [201, 200, 201, 201] : [400, 400, 400, 400]);
      expect(await lab.ask(who, "POST /blob/missing", { blobs: [sha256] })).toMatchObject({
        missing: isFound ? [] : [sha256],
      });
      expect(await statusOf(bob, `GET /task/${id}/uploads/${sha256}`)).toBe(isFound ? 403 : 404);
    }
  });

  it("keeps a schedule, and the runs of a deleted one, with their person", async () => {
    const settings = { when: "@yearly", task: job("true") };
    await lab.ask(alice, "PUT /schedule/nightly", settings);
    await lab.ask({ user: "boss" }, "PATCH /schedule/nightly", { task: job() });
    expect(await outputOf((await lab.ask(root, "POST /schedule/nightly/run"))[0])).toBe("alice");
    await lab.ask(alice, "DELETE /schedule/nightly");
    expect(await statusOf(bob, "PUT /schedule/other", { ...settings, account: "alice" })).toBe(403);
    expect(await statusOf(bob, "PUT /schedule/nightly", settings)).toBe(403);
    expect(
      await statusOf(bob, "PUT /schedule/deploy", { ...settings, source: "type:deploy" }),
    ).toBe(403);
  });

  it("runs a type with secrets as task_user, without a credential", async () => {
    const task = await submit(alice, { type: "deploy", environment: { WORD: "y" } });
    expect(await outputOf(task)).toBe("worker");
    expect(await outputOf(await lab.ask(alice, `PUT /task/${task.id}/retry`))).toBe("worker");
    expect(await statusOf(alice, `GET /task/${task.id}/log/raw`)).toBe(200);
    expect(await statusOf(bob, `GET /task/${task.id}/log/raw`)).toBe(403);
  });

  it("gives each person's own secret only to their task, which still runs as them", async () => {
    const body = (PIN: string) => ({ ...job('echo "$(id -un) ${#PIN} $PIN"'), secrets: { PIN } });
    const [hers, his] = [await submit(alice, body("pelican")), await submit(bob, body("wren"))];
    expect([await outputOf(hers), await outputOf(his)]).toEqual(["alice 7 ***", "bob 4 ***"]);
    expect(await outputOf(await lab.ask(alice, `PUT /task/${hers.id}/retry`))).toBe("alice 7 ***");
    expect(await statusOf(bob, `PUT /task/${hers.id}/retry`)).toBe(403);
    expect(spawnSync("grep", ["-rlsF", "-Dskip", "pelican", lab.directory]).stdout).toHaveLength(0);
  });

  it.each(Object.keys(types))("lets nobody choose what %s runs beside its secret", async (type) => {
    const ended = await lab.node.reaches((await submit(alice, { type })).id, "SUCCESS");
    const { id } = await submit(alice, { type, notBefore: "2099-01-01T00:00:00Z" });
    for (const change of [{ environment: { BASH_ENV: "/tmp/own" } }, { cwd: "/tmp" }]) {
      expect(await statusOf(alice, "POST /task/", { type, ...change })).toBe(403);
      expect(await statusOf(alice, `PATCH /task/${id}`, change)).toBe(403);
      expect(await statusOf(alice, `POST /task/${ended.id}/retry`, change)).toBe(403);
    }
    expect(
      await statusOf(alice, "POST /task/", { type, array: { matrix: { BASH_ENV: ["a"] } } }),
    ).toBe(403);
    expect(await statusOf(alice, "POST /task/", { type, after: ended.id })).toBe(403);
    expect(await statusOf(alice, `PUT /schedule/${type}`, { when: "@daily", task: { type } })).toBe(
      403,
    );
    expect(await statusOf(alice, `PUT /task/${id}/checkpoint`, { checkpoint: "a" })).toBe(403);
    expect(await statusOf(alice, `GET /task/${id}/exec`)).toBe(403);
    expect(await statusOf(alice, `PATCH /task/${id}`, { name: "later" })).toBe(200);
  });
});
