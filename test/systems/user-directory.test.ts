/**
 * Goal: a node works whenever the directory of users comes up, and admits nobody before that.
 * Method: real SSSD and OpenLDAP on a machine with systemd, started only after the node.
 */
import { execFileSync } from "node:child_process";
import { join } from "node:path";

import { beforeAll, expect, test } from "vitest";

import { eventually } from "../support/eventually.ts";
import { useMachines } from "../support/hosts/use-machines.ts";
import { testTool } from "../support/test-tools.ts";

const slow = { timeout: 400_000 };
const site = useMachines(["rabbit"]);
const root = () => site().machines[0].root;
const output = (command: string) => root().output(command);
const doctor = async () => (await root().run("blanket doctor")).out;
/** By id, because the name may be unknown. */
const as = (user: number, group: number) =>
  `setpriv --reuid ${user} --regid ${group} --clear-groups env -C /tmp HOME=/tmp`;
const dee = as(30_000, 31_000);
const eve = as(30_002, 31_002);

beforeAll(async () => {
  const script = join(import.meta.dirname, "../support/hosts/directory.sh");
  execFileSync("cp", ["-a", await testTool("sssd"), script, site().archives]);
  await output("sh /mnt/archives/directory.sh");
  await output(`mkdir /etc/blanket; echo 'local_group = "admins"' >/etc/blanket/blanket.toml`);
  const archive = site().archiveWith("first");
  await output(`blanket add --new --system --accounts @lab,dee --archive ${archive} rabbit`);
  await output("rm .config/blanket/contexts*");
}, slow.timeout);

async function bootWithoutDirectory() {
  const [rabbit] = site().machines;
  await rabbit.powerCut();
  await rabbit.boot();
  await eventually("the node is up", () => output("blanket uncordon rabbit && blanket ps"), 90_000);
}

test("people and admins are admitted once the directory answers", slow, async () => {
  await output(`blanket cordon rabbit; ${dee} blanket run --name dees -- id -un`);
  await bootWithoutDirectory();
  const findings = await doctor();
  expect(findings).toMatch(/@lab in accounts[^]*dee in accounts[^]*admins in local_group/);
  expect(findings).toContain("people are isolated");
  for (const user of [dee, eve])
    expect((await root().run(`${user} blanket ps`)).err).toContain("not listed");
  expect(JSON.parse(await output("blanket show dees --json")).state).toBe("WAITING");

  await output("systemctl start sssd && blanket wait dees");
  expect(await output("blanket logs dees")).toBe("dee");
  await eventually("eve is an admin", () => output(`${eve} blanket token ls --json`), 60_000);
  expect(await doctor()).not.toContain("no such");
});

test("tasks wait for a task user from the directory", slow, async () => {
  await output("sed -i s/blanket-task/worker/ /etc/blanket/blanket.toml");
  await bootWithoutDirectory();
  await output("blanket run --name plain -- 'id -un; umask'");
  await output("blanket run --name cron --driver crontab -- id -un");
  expect(await doctor()).toMatch(/worker in task_user[^]*people are isolated/);
  expect(await output("blanket why plain")).toContain("task_user worker");

  await output("systemctl start sssd");
  await eventually("they have run", () => output("blanket wait plain cron && echo ok"), 90_000);
  expect(await output("blanket logs plain; blanket logs cron")).toBe("worker\n0022\nworker");
  expect(await output(`${dee} blanket run --follow -- id -un`)).toBe("dee");
  expect(await output("systemctl show --value -p NRestarts blanket")).toBe("0");
});
