/**
 * Goal: `tty` and `ports` work in every kind of task, and `forward` reaches only the task.
 * @module-tag smoke
 */
import { spawnSync } from "node:child_process";
import { randomBytes } from "node:crypto";
import { once } from "node:events";
import { writeFileSync } from "node:fs";
import { type AddressInfo, connect, createServer } from "node:net";
import { join } from "node:path";
import { buffer } from "node:stream/consumers";

import { beforeAll, describe, expect, onTestFinished, test } from "vitest";

import type { TaskView } from "../../../src/core/task/task-view.ts";
import { eventually } from "../../support/eventually.ts";
import { skipUnless } from "../../support/needs.ts";
import { freePort } from "../../support/node.ts";
import { onHost, readAll, usePair } from "./pair.ts";

const probe = "test -t 0 && test -t 1 && stty size; echo err >&2";
const probed = "24 80\nerr\n";
const { pair, submit, running, log, logs } = usePair({
  flow: `[steps.one]\ntty = true\ntags = ["node:otter"]\ncommand = "${probe}"`,
  roomy: `oom_policy = "continue"\n[steps.one]\ncommand = "true"\narray = "1-1"`,
  leaky: `tty = true\nsecrets = ["PASSWORD", "LINES2"]\ncommand = 'echo "$PASSWORD $LINES2."'`,
});

const listed = async (query: string) =>
  (await (await pair.entry.request("GET", `/task/?${query}`)).json()) as TaskView[];
const members = async (id: string) => {
  await pair.entry.reaches(id, "SUCCESS");
  return Promise.all((await listed(`parent=${id}`)).map((member) => log(member.id)));
};
const logOfEnded = async (id: string) => log((await pair.entry.reaches(id, "SUCCESS")).id);

describe("a task has a terminal, and its log has no CR", () => {
  test("in an array", async () => {
    const id = await submit(probe, { tty: true, array: { items: ["a", "b"] } });
    expect(await members(id)).toEqual([probed, probed]);
  });

  test("in a step of a workflow", async () => {
    expect(await members((await pair.entry.submit({ type: "flow" })).id)).toEqual([probed]);
  });

  test("in a schedule", async () => {
    const add = ["schedule", "add", "yearly", "@yearly", "--tty", "-t", "node:otter"];
    expect((await pair.cli.blanket(...add, "--", probe)).code).toBe(0);
    const answer = await pair.entry.request("POST", "/schedule/yearly/run");
    const runs = (await answer.json()) as TaskView[];
    expect(await Promise.all(runs.map(({ id }) => logOfEnded(id)))).toEqual([probed]);
  });

  test("in a pool, and after a retry", async () => {
    await pair.entry.request("PUT", "/pool/db/limit", { limit: 1 });
    const id = await submit(`${probe}; exit 1`, { tty: true, pool: "db" });
    await pair.entry.reaches(id, "ERROR");
    const again = await pair.entry.reaches((await pair.client.retryTask(id)).id, "ERROR");
    expect([await log(id), await log(again.id)]).toEqual([probed, probed]);
  });

  test("with secrets, which are masked even if they have several lines", async () => {
    await pair.client.setSecret("LINES2", "first-line\nsecond-line");
    await eventually("otter has it", async () =>
      (await (await pair.host.request("GET", "/secret/")).text()).includes("LINES2"),
    );
    const { id } = await pair.entry.submit({ type: "leaky", ...onHost });
    expect(await logOfEnded(id)).toBe("*** ***.\n");
  });
});

const portOf = ({ addresses }: TaskView) => Number(addresses["web"]?.split(":").at(-1));

test("the OOM policy reaches the members of an array and of a workflow", async () => {
  const array = await submit("true", { oomPolicy: "continue", array: { items: ["a"] } });
  for (const id of [array, (await pair.entry.submit({ type: "roomy" })).id]) {
    await pair.entry.reaches(id, "SUCCESS");
    const requires = expect.arrayContaining(["oom-policy"]);
    expect(await listed(`parent=${id}`)).toMatchObject([{ oomPolicy: "continue", requires }]);
  }
});

describe("ports", () => {
  test("each member of an array gets its own", async () => {
    const more = { ports: ["web"], array: { items: ["a", "b"] } };
    const id = await submit("echo $PORT_WEB; exec sleep 600", more);
    const both = await eventually("both run", async () => {
      const all = await listed(`parent=${id}`);
      return all.filter(({ state }) => state === "RUNNING").length === 2 && all;
    });
    for (const member of both) await logs(member.id, `${portOf(member)}\n`);
    expect(new Set(both.map(portOf)).size).toBe(2);
    expect(both.map(portOf).join(" ")).toMatch(/^2\d{4} 2\d{4}$/);
  });

  test("a second task with the same fixed port waits, and `why` names the port", async () => {
    const port = await freePort();
    const first = await running(undefined, { ports: [`web=${port}`] });
    const second = await submit("echo $PORT_API", { ports: [`api=${port}`] });
    await eventually("why names it", async () =>
      (await pair.cli.output("why", second)).includes(`port ${port}`),
    );
    expect(await pair.cli.output("show", first.id)).toContain(first.addresses["web"]);
    expect((await pair.entry.task(second)).startedAt).toBeNull();
    await pair.client.cancelTask(first.id);
    expect(await logOfEnded(second)).toBe(`${port}\n`);
    expect((await pair.entry.reaches(first.id, "STOPPED")).addresses).toEqual({});
  });
});

describe("forward", () => {
  /** Returns its input once that has ended. At "bye" it closes first, and at "cut" it resets. */
  const server = `require("net").createServer({ allowHalfOpen: true }, (socket) => {
  const chunks = [];
  socket.on("error", () => {}).on("end", () => socket.end(Buffer.concat(chunks)));
  socket.on("data", (chunk) => {
    if (chunk.equals(Buffer.from("bye"))) socket.end("bye");
    else if (chunk.equals(Buffer.from("cut"))) socket.resetAndDestroy();
    else chunks.push(chunk);
  });
}).listen(process.env.PORT_WEB, "127.0.0.1", () => console.log("up"));`;
  let serve: string;
  beforeAll(() => {
    writeFileSync(join(pair.directory, "server.cjs"), server);
    serve = `'${process.execPath}' '${pair.directory}/server.cjs'`;
  });

  async function through(id: string, port = "web") {
    const link = await pair.client.openStream("forward", id, { port });
    await link.send({ kind: "data", bytes: Buffer.from("hello") });
    await link.send({ kind: "end" });
    return (await readAll(link)).out;
  }

  // kubernetes/kubernetes#8766 and #67059, and kubernetes/kubectl#1249.
  test("passes half-closes, resets and a large body, and ends with the task", async () => {
    const { id } = await running(serve, { ports: ["web"] });
    await logs(id, "up");
    const { child, out, ended } = pair.cli.start(["forward", id]);
    onTestFinished(() => void child.kill("SIGKILL"));
    const port = Number(await eventually("it listens", () => /:(\d+) leads/.exec(out())?.[1]));
    const open = () => connect({ host: "127.0.0.1", port, allowHalfOpen: true });

    const [cut, closing] = [open(), open()];
    cut.write("cut");
    await expect(buffer(cut)).rejects.toMatchObject({ code: "ECONNRESET" });
    closing.write("bye");
    expect(String(await buffer(closing))).toBe("bye");
    const body = randomBytes(20_000_000);
    expect((await buffer(open().end(body))).equals(body)).toBe(true);

    await pair.client.cancelTask(id);
    expect(await ended).toMatchObject({ code: 5, err: expect.stringContaining("port is closed") });
  });

  test("follows the restarts of an @always schedule", async () => {
    const add = ["schedule", "add", "echo", "@always", "--expose", "web", "--", serve];
    await pair.cli.output(...add);
    const first = await eventually("it runs", async () => (await listed("schedule=echo"))[0]);
    const { child, out, ended } = pair.cli.start(["forward", first.id]);
    onTestFinished(() => void child.kill("SIGKILL"));
    const port = Number(await eventually("it listens", () => /:(\d+) leads/.exec(out())?.[1]));
    await pair.client.cancelTask(first.id);
    const answer = () => buffer(connect({ host: "127.0.0.1", port, allowHalfOpen: true }).end("x"));
    await eventually(
      "the next run answers",
      async () => String(await answer().catch(() => "")) === "x",
    );
    await pair.cli.output("schedule", "rm", "echo");
    for (const { id } of await listed("schedule=echo&states=RUNNING"))
      await pair.client.cancelTask(id);
    expect(await ended).toMatchObject({ code: 4 });
  });

  test("reaches a server that `exec` has started", async () => {
    const { id } = await running(undefined, { ports: ["web"] });
    await expect(through(id)).rejects.toMatchObject({ code: "STREAM_REFUSED" });
    const stop = new AbortController();
    onTestFinished(() => stop.abort());
    await pair.client.openStream("exec", id, { command: serve }, stop.signal);
    expect(await eventually("it answers", () => through(id))).toBe("hello");
    // A server that sets its title has no readable variables either.
    const port = String(await freePort());
    const command = `exec env -i PORT_WEB=${port} ${serve}`;
    await pair.client.openStream("exec", id, { command }, stop.signal);
    expect(await eventually("that answers too", () => through(id, port))).toBe("hello");
  });

  function startForward(...args: readonly string[]) {
    const { child, out } = pair.cli.start(["forward", ...args]);
    onTestFinished(() => void child.kill("SIGKILL"));
    let err = "";
    child.stderr?.on("data", (text: string) => (err += text));
    return {
      port: async () =>
        Number(await eventually("it listens", () => /:(\d+) leads/.exec(out())?.[1])),
      child,
      out,
      says: (text: string) => eventually(`it says ${text}`, () => err.includes(text)),
    };
  }
  const echoOf = async (port: number) =>
    String(await buffer(connect({ host: "127.0.0.1", port, allowHalfOpen: true }).end("x")));

  test("admits other users of the machine only with --all-users", async () => {
    skipUnless(process.getuid?.() === 0, "needs root, to connect as another user");
    const { id } = await running(serve, { ports: ["web"] });
    await logs(id, "up");
    const askAsNobody = (port: number) =>
      spawnSync("bash", ["-c", `exec 3<>/dev/tcp/127.0.0.1/${port}; printf bye >&3; cat <&3`], {
        uid: 65_534,
        cwd: "/",
        encoding: "utf8",
      }).stdout;
    const own = startForward(id);
    expect(askAsNobody(await own.port())).toBe("");
    await own.says("refused a connection of the user with the id 65534");
    expect(await echoOf(await own.port())).toBe("x");
    expect(askAsNobody(await startForward(id, "--all-users").port())).toBe("bye");
  });

  test("says why it refuses a client that has already closed its socket", async () => {
    const { id } = await running(serve, { ports: ["web"] });
    const forward = startForward(id);
    const port = await forward.port();
    forward.child.kill("SIGSTOP");
    const client = spawnSync("bash", ["-c", `printf bye >/dev/tcp/127.0.0.1/${port}`]);
    forward.child.kill("SIGCONT");
    expect(client.status).toBe(0);
    await forward.says("its client had already closed it");
  });

  // kubernetes/kubectl#1169: one refused connection ends the whole forward.
  test("reaches a port without --expose, once its server is up", async () => {
    const [port, gate] = [await freePort(), join(pair.directory, "gate")];
    const { id } = await running(
      `until [ -e '${gate}' ]; do sleep 0.05; done; PORT_WEB=${port} ${serve}`,
    );
    const forward = startForward(id, String(port));
    await forward.says(`listens on its port ${port}`);
    const early = connect({ host: "127.0.0.1", port: await forward.port() });
    await expect(buffer(early)).rejects.toMatchObject({ code: "ECONNRESET" });
    // The server can start only if `forward` has left it the port, since they share a machine.
    writeFileSync(gate, "");
    await logs(id, "up");
    expect(await echoOf(await forward.port())).toBe("x");
    const other = await running();
    await expect(through(other.id, String(port))).rejects.toMatchObject({ code: "STREAM_REFUSED" });
    for (const wrong of ["0", "65536", "constructor"])
      await expect(through(id, wrong)).rejects.toMatchObject({ code: "FIELD_INVALID" });
  });

  test("reads one number as the local port if the task has one named port", async () => {
    const [local, second] = [await freePort(), await freePort()];
    const { id } = await running(`PORT_WEB=${second} ${serve}`, { ports: ["web"] });
    await logs(id, "up");
    const named = startForward(id, String(local));
    expect(await named.port()).toBe(local);
    expect(named.out()).toContain("the port web");
    await startForward(id, String(second)).says(`${second} 0`);
    expect(await echoOf(await startForward(id, String(second), "0").port())).toBe("x");
  });

  test("refuses a port on which another process listens", async () => {
    let connections = 0;
    const other = createServer((socket) => socket.end(String((connections += 1))));
    onTestFinished(() => void other.close());
    await once(other.listen(0, "127.0.0.1"), "listening");
    const plain = await running();
    for (const port of [(other.address() as AddressInfo).port, pair.host.port, pair.entry.port]) {
      const { id } = await running(undefined, { ports: [`web=${port}`] });
      await expect(through(id)).rejects.toMatchObject({ code: "STREAM_REFUSED" });
      const number = String(port);
      await expect(through(plain.id, number)).rejects.toMatchObject({ code: "STREAM_REFUSED" });
    }
    expect(connections).toBe(0);
  });
});
