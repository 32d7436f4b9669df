/**
 * Goal: real nodes deliver to real receivers, also after the node that ran the task is killed.
 * @module-tag smoke
 */
import { randomBytes } from "node:crypto";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";

import { Webhook } from "standardwebhooks";
import { afterAll, beforeAll, expect, onTestFinished, test } from "vitest";

import { makeCertificate } from "../../support/certificate.ts";
import { createCli } from "../../support/cli.ts";
import { joinTestCluster } from "../../support/cluster.ts";
import { eventually } from "../../support/eventually.ts";
import { needs } from "../../support/needs.ts";
import { startTestNode } from "../../support/node.ts";
import { startHttpReceiver, startMailReceiver } from "../../support/receivers.ts";
import { tempDirectory } from "../../support/temp-directory.ts";

needs("openssl");

const secret = `whsec_${randomBytes(32).toString("base64")}`;
let [directory, http, smtp, rabbit, otter, cli] = [];
let isDown = false;

beforeAll(async () => {
  directory = mkdtempSync(join(tmpdir(), "blanket-notify-"));
  http = await startHttpReceiver((_path, response) => response.writeHead(isDown ? 503 : 204).end());
  smtp = await startMailReceiver(makeCertificate(directory));
  const config = join(directory, "blanket.conf");
  writeFileSync(
    config,
    `[channels]
ops = { kind = "webhook", url = "${http.url}/T0KEN", secret = "${secret}" }
chat = { kind = "webhook", url = "${http.url}/chat", format = "slack" }
pager = { kind = "task", type = "pager" }
[channels.mail]
kind = "mail"
host = "127.0.0.1"
port = ${smtp.port}
ca = "cert.pem"
user = "blanket"
password = "hunter2"
from = "blanket@example.org"
to = ["ops@example.org"]
`,
  );
  const rule = (to: string) => `[notify]\non = ["failure"]\nto = ${to}\n`;
  const types = {
    backup: `command = "echo '<!channel> disk full'; exit 3"\n${rule('["ops", "chat", "mail", "pager"]')}`,
    pager: `command = 'echo "$NOTIFY_TITLE"; exit 1'\n${rule('["pager"]')}`,
  };
  for (const [name, text] of Object.entries(types))
    writeFileSync(join(directory, `${name}.toml`), text);
  const args = ["--types", directory];
  rabbit = await startTestNode({ args: [...args, "--name", "rabbit", "--config", config] });
  otter = await joinTestCluster(rabbit, { name: "otter", args });
  cli = createCli(rabbit.url);
});

afterAll(async () => {
  await Promise.all([rabbit.dispose(), otter.dispose()]);
  http.close();
  smtp.close();
  rmSync(directory, { recursive: true });
});

const read = async (path: string) => (await rabbit.request("GET", path)).json();
const delivered = (id: string, count: number) =>
  eventually("the messages are delivered", async () => {
    const { notifications } = await rabbit.task(id);
    return notifications.filter(({ state }) => state === "delivered").length === count;
  });
const bodiesFor = (id: string) =>
  http.requests
    .filter(({ path, body }) => path === "/T0KEN" && body.includes(id))
    .map(({ body, headers }) => new Webhook(secret).verify(body, headers));

test("a type's failure reaches every kind of channel", async () => {
  const { id } = await rabbit.submit({ type: "backup" });
  await delivered(id, 4);
  expect(bodiesFor(id)).toMatchObject([
    {
      event: "failure",
      state: "ERROR",
      exitCode: 3,
      duration: expect.any(Number),
      log: "<!channel> disk full\n",
    },
  ]);
  expect(http.requests.find(({ path }) => path === "/chat").body).toContain(
    "&lt;!channel&gt; disk full",
  );
  expect(smtp.mails).toMatchObject([{ secure: true, raw: expect.stringContaining("disk full") }]);
  const [pager] = await read("/task/?types=pager");
  expect(await rabbit.reaches(pager.id, "ERROR")).toMatchObject({ notifications: [] });
  expect((await cli.blanket("logs", pager.id)).out).toBe("backup failed: exit code 3\n");
  expect((await cli.blanket("show", id)).out).toContain("failure to mail: delivered by rabbit");
});

test.for([[[]], [["--pack", "3"]]])(
  "a failed array names its row, with that row's log %j",
  async ([flags]) => {
    const sheet = join(directory, "sheet.csv");
    writeFileSync(sheet, "sample,lane\nA,1\nA,2\nB,1\n");
    const command = 'test "$lane" = 1 || { echo disk full >&2; exit 3; }; echo fine >&2';
    const { out } = await cli.blanket(
      "run",
      "--each",
      sheet,
      ...flags,
      "--notify",
      "ops",
      "--json",
      "--",
      command,
    );
    const { id } = JSON.parse(out);
    await delivered(id, 1);
    expect(bodiesFor(id)).toMatchObject([
      {
        failed: [{ path: "2", item: "A, lane=2", exitCode: 3 }],
        moreFailed: 0,
        log: "disk full\n",
      },
    ]);
    expect((await cli.blanket("logs", id)).err).toContain("==> 2 (A, lane=2)");
  },
);

test("a job that prints its command and its variables leaks none of them", async () => {
  const crontab = join(directory, "crontab");
  const line = "set -x; env; P='a MARK1' ls -pMARK22 --user=me:MARK333 'Bearer MARK4444'";
  writeFileSync(crontab, `DB_PASSWORD=MARK5\n@yearly P='a MARK6' true; ${line}\n`);
  await cli.blanket("schedule", "import", crontab, "--notify", "ops,chat,mail");
  const [{ name, task }] = await read("/schedule/");
  expect(name).not.toContain("MARK");
  // An earlier import took the name from any word.
  const stored = { type: "bash_task", environment: { ...task.environment, DB_PASSWORD: "MARK5" } };
  const body = { when: "@yearly", task: { ...stored, notify: task.notify } };
  await rabbit.request("PUT", "/schedule/cron-MARK6-3fa94c", body);
  const mailsBefore = smtp.mails.length;
  for (const each of [name, "cron-MARK6-3fa94c"]) {
    await cli.blanket("schedule", "run", each, "--wait");
    const [{ id }] = await read(`/task/?schedule=${each}`);
    await delivered(id, 3);
    // Two pipes cannot show the order of lines that follow each other this quickly.
    for (const part of [/DB_PASSWORD=\*{3}/, /\+ .*ls .*\n[^]*ls: invalid option/])
      expect(bodiesFor(id)).toMatchObject([{ program: "true", log: expect.stringMatching(part) }]);
  }
  expect(JSON.stringify([http.requests, smtp.mails.slice(mailsBefore)])).not.toMatch(
    new RegExp(`MARK|${name}|3fa94c`),
  );
  expect(await cli.output("schedule", "show", name)).toContain(line);
});

test("a long progress bar leaves room for the lines before it", async () => {
  const bar = String.raw`for i in $(seq 300); do printf '\r%0100d' $i; done`;
  const { id } = await rabbit.submit({
    type: "bash_task",
    environment: { DEFAULT_COMMAND: `echo loading; ${bar}; echo; echo broken; false` },
    notify: { to: ["ops"] },
  });
  await delivered(id, 1);
  expect(bodiesFor(id)[0].log).toMatch(/^loading\n0+300\nbroken\n$/);
});

test("short secrets and sealed values stay out of a message", async () => {
  const { id } = await rabbit.submit({
    type: "bash_task",
    environment: {
      DEFAULT_COMMAND: 'set -x; echo "$PIN $MY_KEY $SETTING $API_KEY"; false',
      API_KEY: "qq4",
    },
    cwd: directory,
    secrets: { PIN: "qq1" },
    sealedEnvironment: { MY_KEY: "qq2", SETTING: "qq3" },
    notify: { to: ["ops"] },
  });
  await delivered(id, 1);
  const [{ log }] = bodiesFor(id);
  expect(log).toContain("*** *** *** ***\n");
  expect(log).not.toContain("qq");
});

test("notify test works through a node without the channel, and reports the real error", async () => {
  const viaOtter = createCli(otter.url);
  expect(await viaOtter.blanket("notify", "test", "mail")).toMatchObject({ code: 0 });
  isDown = true;
  const failed = await viaOtter.blanket("notify", "test", "ops");
  isDown = false;
  expect(failed).toMatchObject({ code: 1, err: expect.stringContaining("503") });
  expect((await viaOtter.blanket("notify", "ls")).out).toMatch(/ops\s+webhook\s+rabbit\s+0/);
});

test("a node trusts a CA that is added to SSL_CERT_FILE, and its tasks see nothing of it", async () => {
  const home = await tempDirectory();
  const certificate = makeCertificate(home);
  const { url, close } = await startHttpReceiver(undefined, certificate);
  onTestFinished(close);
  const [config, trusted] = [join(home, "blanket.conf"), join(home, "trusted.pem")];
  const channels = `lab = { kind = "webhook", url = "${url}" }
own = { kind = "heartbeat", url = "${url}", ca = "cert.pem" }`;
  writeFileSync(config, `[channels]\n${channels}`);
  const node = await startTestNode({
    args: ["--config", config],
    environment: { SSL_CERT_FILE: trusted },
  });
  onTestFinished(() => node.dispose());
  const { blanket } = createCli(node.url);
  expect(await blanket("notify", "test", "own")).toMatchObject({ code: 0 });
  expect((await blanket("notify", "test", "lab")).err).toContain("set ca");
  writeFileSync(trusted, certificate.pem);
  expect(await blanket("notify", "test", "lab")).toMatchObject({ code: 0 });
  expect((await blanket("run", "--follow", "--", "env")).out).not.toMatch(/^(?:SSL_|NODE_)/m);
});

test("a schedule takes notify beside its task, and an edit merges it", async () => {
  const change = async (method: string, body: object) =>
    (await (await rabbit.request(method, "/schedule/job", body)).json()).task.notify;
  const notify = { on: ["failure", "overdue"], to: ["ops"], overdue: 60 };
  expect(await change("PUT", { when: "@yearly", task: { type: "backup" }, notify })).toEqual(
    notify,
  );
  expect(await change("PATCH", { notify: { to: ["mail"] } })).toEqual({ ...notify, to: ["mail"] });
  expect(await change("PATCH", { notify: null })).toBeUndefined();
});

test("a schedule reports and shows the ticks that it missed", async () => {
  const task = { type: "echo_task", tags: ["nobody"] };
  const body = {
    when: "@every 1s",
    task,
    catchUp: "none",
    notify: { on: ["missed"], to: ["ops"] },
  };
  const alone = await startTestNode({ args: ["--config", join(directory, "blanket.conf")] });
  let node = alone;
  onTestFinished(() => node.dispose());
  await alone.request("PUT", "/schedule/often", body);
  await alone.kill("SIGKILL");
  // A shorter outage makes a tick late, but not missed.
  const missedAt = Date.now() + 3_500;
  await eventually("a tick is too old", async () => Date.now() > missedAt);
  node = await alone.restart();
  await eventually("the message is shown", async () => {
    const { out } = await createCli(node.url).blanket("schedule", "show", "often");
    return out.includes("missed to ops: delivered");
  });
  // Later ticks are missed as well, because the first run after the restart never starts.
  const [first] = bodiesFor("often");
  expect(first).toMatchObject({ event: "missed", reason: expect.stringContaining("on time") });
});

test("the message has the log although the node that ran the task was killed", async () => {
  isDown = true;
  const { id } = await otter.submit({
    type: "backup",
    tags: ["node:otter"],
    notify: { to: ["ops"] },
  });
  await eventually("rabbit has the end of the log, and has tried to send it", async () => {
    const { copies, notifications } = await rabbit.task(id);
    return copies?.length === 2 && notifications[0]?.error?.includes("503");
  });
  // A channel follows its records in the notifier's next round.
  await eventually("the channel has the error", async () =>
    (await read("/channel/")).some(({ error }) => error?.includes("503")),
  );
  expect((await createCli(rabbit.url).blanket("doctor")).out).toMatch(/^bad +notify .*ops.*503/m);
  await otter.kill("SIGKILL");
  isDown = false;
  await delivered(id, 1);
  const bodies = bodiesFor(id);
  expect(bodies.at(-1)).toMatchObject({
    id: bodies[0].id,
    node: "otter",
    log: "<!channel> disk full\n",
  });
});

test("no secret or address is shown", async () => {
  const shown = [
    rabbit.output(),
    (await cli.blanket("config", "--config", join(directory, "blanket.conf"))).out,
    JSON.stringify(await Promise.all(["/config/", "/channel/", "/task/", "/node/"].map(read))),
  ].join("\n");
  expect(shown).toContain("ops (webhook)");
  for (const hidden of ["T0KEN", "hunter2", secret.slice(6)]) expect(shown).not.toContain(hidden);
});
