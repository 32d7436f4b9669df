/** A release fills a data directory and stops. This version then starts on that directory. */
import { afterAll, beforeAll, describe, expect, test } from "vitest";

import type { NodeView } from "../../src/core/membership/node-view.ts";
import type { WorkerView } from "../../src/core/worker.ts";
import { eventually } from "../support/eventually.ts";
import { freePort, type TestNode } from "../support/node.ts";
import { current, isAtLeast, releases, runCliJson, startNode, withinMs } from "./support/builds.ts";
import {
  call,
  callAs,
  createToken,
  getText,
  listTasks,
  sameTask,
  script,
  submitWithFiles,
} from "./support/requests.ts";

const keyedTask = script("echo keyed", { key: "nightly", priority: 3, timeout: "10m" });
const nextYear = new Date(Date.now() + 365 * 86_400_000).toISOString();

describe.each(releases)("$version", (release) => {
  let node: TestNode;
  let ids: Awaited<ReturnType<typeof submitTasks>>;
  let secrets: Awaited<ReturnType<typeof createTokens>>;
  let limited: Awaited<ReturnType<typeof createLimitedTokens>>;
  let hours: unknown;
  let before: Awaited<ReturnType<typeof readState>>;
  let after: typeof before;

  beforeAll(async () => {
    // The join token contains the peer address, so the port must survive the restart.
    node = await startNode(release, { args: ["--listen", `127.0.0.1:${await freePort()}`] });
    ids = await submitTasks();
    secrets = await createTokens();
    limited = await createLimitedTokens();
    if (isAtLeast(release, "0.5.0")) hours = await readHours(release);
    await call(node, "POST", "/worker/", { tags: ["gpu"], count: 2 });
    before = await readState();
    await node.kill("SIGTERM");
    node = await node.restart(undefined, [current.launcher]);
    after = await readState();
  });
  afterAll(() => node?.dispose());

  async function submitTasks() {
    const submit = async (task: Record<string, unknown>) => (await node.submit(task)).id;
    const upload = async (task: object) =>
      (await submitWithFiles(node, task, { "in/data.txt": "uploaded\n" })).id;
    const tasks = {
      success: await upload(script("echo out; echo err >&2; cp in/data.txt result.txt")),
      error: await submit(script("echo broken >&2; echo partial > result.txt; exit 3")),
      keyed: await submit(keyedTask),
      waiting: await upload(script("cat in/data.txt", { tags: ["later"] })),
      scheduled: await submit(script("echo scheduled", { notBefore: nextYear })),
      paused: await submit(script("echo original", { notBefore: nextYear })),
      cancelled: await submit(script("true", { notBefore: nextYear })),
    };
    await call(node, "PUT", `/task/${tasks.cancelled}/cancel`);
    await call(node, "PUT", `/task/${tasks.paused}/pause`);
    const edit = { environment: { DEFAULT_COMMAND: "echo edited" }, notBefore: null };
    await call(node, "PATCH", `/task/${tasks.paused}`, edit);
    await node.reaches(tasks.success, "SUCCESS");
    await node.reaches(tasks.error, "ERROR");
    await node.reaches(tasks.keyed, "SUCCESS");
    return tasks;
  }

  async function createTokens() {
    const create = async (path: string, body?: object) =>
      (await call<{ token: string }>(node, "POST", path, body)).token;
    const tokens = {
      reader: await create("/token/", { name: "reader", scope: "read" }),
      ci: await create("/token/", { name: "ci", scope: "submit", expires: "30d" }),
      revoked: await create("/token/", { name: "revoked", scope: "admin" }),
      join: await create("/cluster/join-token"),
    };
    await call(node, "DELETE", "/token/revoked");
    return tokens;
  }

  async function createLimitedTokens() {
    const since = async (version: string, fields: object) =>
      isAtLeast(release, version) ? createToken(node, { scope: "submit", ...fields }) : undefined;
    return {
      kiosk: await since("0.2.0", { name: "kiosk", types: ["echo_task"] }),
      student: await since("0.3.0", { name: "course", user: "student", own: true }),
    };
  }

  const readHours = (build) =>
    runCliJson(build, ["ls", "owners", "--since", "1d", "--url", node.url]);

  async function readState() {
    const workers = await call<WorkerView[]>(node, "GET", "/worker/");
    const nodes = await call<NodeView[]>(node, "GET", "/node/");
    return {
      tasks: await listTasks(node),
      tokens: await call<object[]>(node, "GET", "/token/"),
      workers: workers.map(({ id, tags, kind }) => ({ id, tags, kind })),
      nodes: nodes.map(({ id, name, version }) => ({ id, name, version })),
    };
  }

  const stdout = (id: string) => getText(node, `/task/${id}/log/raw`);

  test("the node keeps its identity and reports the new version", () => {
    expect(before.nodes).toMatchObject([{ version: release.version }]);
    expect(after.nodes).toEqual([{ ...before.nodes[0], version: current.version }]);
  });

  test("every field of every task is unchanged", () => {
    const states = before.tasks.map(({ state }) => state).toSorted();
    expect(states.join(" ")).toBe("ERROR PAUSED SCHEDULED STOPPED SUCCESS SUCCESS WAITING");
    const expected = before.tasks.map((task) => sameTask(task));
    expect(after.tasks).toMatchObject(expected);
  });

  test.runIf(isAtLeast(release, "0.5.0"))("the owners' hours are unchanged", async () => {
    expect(hours).toHaveLength(1);
    expect(await readHours(current)).toEqual(hours);
  });

  test("ended tasks keep their logs, results and uploads", async () => {
    expect(await stdout(ids.success)).toBe("out\n");
    expect(await getText(node, `/task/${ids.success}/log/raw?stream=stderr`)).toBe("err\n");
    expect(await getText(node, `/results/${ids.success}/result.txt`)).toBe("uploaded\n");
    expect(await getText(node, `/task/${ids.success}/files/in/data.txt`)).toBe("uploaded\n");
    expect(await getText(node, `/task/${ids.error}/log/raw?stream=stderr`)).toBe("broken\n");
    expect(await getText(node, `/results/${ids.error}/result.txt`)).toBe("partial\n");
  });

  test("a key still finds its task and still rejects a different submission", async () => {
    const same = await node.request("POST", "/task/", keyedTask);
    expect([same.status, await same.json()]).toMatchObject([200, { id: ids.keyed, attempt: 1 }]);
    const other = await node.request("POST", "/task/", { ...keyedTask, priority: 4 });
    expect([other.status, await other.json()]).toMatchObject([409, { code: "KEY_REUSED" }]);
  });

  test("waiting, paused and scheduled tasks run when they are released", async () => {
    await call(node, "POST", "/worker/", { tags: ["later", "bash", "unix"] });
    await call(node, "PUT", `/task/${ids.paused}/resume`);
    await call(node, "PUT", `/task/${ids.scheduled}/schedule`, { notBefore: null });
    const released = [ids.waiting, ids.paused, ids.scheduled];
    for (const id of released) await node.reaches(id, "SUCCESS");
    expect(await Promise.all(released.map(stdout))).toEqual([
      "uploaded\n",
      "edited\n",
      "scheduled\n",
    ]);
  });

  test("added workers come back", () => {
    expect(before.workers.filter(({ kind }) => kind === "added")).toHaveLength(2);
    expect(after.workers).toEqual(before.workers);
  });

  test("access tokens keep their scope, and a revoked token stays revoked", async () => {
    const send = (token: string, init: RequestInit = {}) =>
      fetch(`${node.url}/task/`, { ...init, headers: { authorization: `Bearer ${token}` } });
    const submission = { method: "POST", body: JSON.stringify(script("true")) };

    expect(before.tokens).toHaveLength(2 + Object.values(limited).filter(Boolean).length);
    expect(after.tokens).toMatchObject(before.tokens);
    expect((await send(secrets.reader)).status).toBe(200);
    expect((await send(secrets.reader, submission)).status).toBe(403);
    expect(await (await send(secrets.ci, submission)).json()).toMatchObject({ submittedBy: "ci" });
    expect((await send(secrets.revoked)).status).toBe(401);
  });

  test.runIf(isAtLeast(release, "0.2.0"))("a restricted token keeps its types", async () => {
    const submit = (task: object) => callAs(limited.kiosk, node, "POST", "/task/", task);
    expect((await submit({ type: "echo_task" })).status).toBe(201);
    expect((await submit(script("true"))).status).toBe(403);
  });

  test.runIf(isAtLeast(release, "0.3.0"))("a token keeps its owner and its limits", async () => {
    const own = await callAs(limited.student, node, "POST", "/task/", script("true"));
    expect(own.body).toMatchObject({ owner: "student" });
    expect((await callAs(limited.student, node, "DELETE", `/task/${ids.error}`)).status).toBe(403);
  });

  test("a new node joins with the old join token", async ({ onTestFinished }) => {
    const joined = await startNode(current, { args: ["--name", "joined", "--join", secrets.join] });
    onTestFinished(() => joined.dispose());
    const read = () => getText(joined, `/results/${ids.success}/result.txt`);
    expect(await eventually("the new node serves an old result", read, withinMs)).toBe(
      "uploaded\n",
    );
  });
});
