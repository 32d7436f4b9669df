/**
 * Goal: a real node runs tasks through the HTTP example, across crashes of the plug-in and of the
 * daemon, and shows the state of its plug-ins.
 * @module-tag smoke
 */
import { writeFileSync } from "node:fs";
import { join } from "node:path";

import { expect, onTestFinished, test } from "vitest";

import type { NodeStatus } from "../../../src/ports/control/status.ts";
import { createCli } from "../../support/cli.ts";
import { eventually } from "../../support/eventually.ts";
import { isAlive } from "../../support/keeper.ts";
import { needs } from "../../support/needs.ts";
import { startTestNode } from "../../support/node.ts";
import { agentToken, examples, python, startAgent } from "../../support/plugins/plugins.ts";
import { bashTask } from "../../support/tasks.ts";
import { tempDirectory } from "../../support/temp-directory.ts";

needs("python3");

const type = `driver = "lab"
secrets = ["KEY"]
command = 'echo "one $KEY"; until [ -e go ]; do sleep 0.05; done; echo "two $KEY $OWN"; exit 3'
`;

function configFor(url: string): string {
  return `[plugins.lab]
kind = "driver"
command = ${JSON.stringify(python(`${examples}/http_driver.py`))}
options.url = "${url}"
environment.AGENT_TOKEN = "${agentToken}"
secrets = true
[plugins.broken]
kind = "driver"
command = ["sh", "-c", "echo no licence >&2; exit 9"]
`;
}

test("a task survives the death of the plug-in and of the daemon", async () => {
  const directory = await tempDirectory();
  const agent = await startAgent(join(directory, "agent"));
  onTestFinished(agent.stop);
  writeFileSync(join(directory, "blanket.conf"), configFor(agent.url));
  writeFileSync(join(directory, "remote.toml"), type);
  const args = ["--config", join(directory, "blanket.conf"), "--types", directory];
  let node = await startTestNode({ args: [...args, "--listen", "127.0.0.1:0"] });
  onTestFinished(() => node.dispose());
  const cli = createCli(node.url);
  const get = async (path: string) => (await node.request("GET", path)).text();
  const readyPid = (other?: number) =>
    eventually("the plug-in is ready", async () => {
      const [lab] = (JSON.parse(await get("/ops/status/")) as NodeStatus).plugins ?? [];
      return lab?.state === "ready" && lab.pid !== other && (lab.pid ?? false);
    });

  const first = await readyPid();
  expect(JSON.parse(await get("/task_type/agent_load"))).toMatchObject({ source: "plugin" });
  await node.reaches((await node.submit({ type: "agent_load" })).id, "SUCCESS");
  const silent = await node.submit({ ...bashTask("rm -f ./*"), driver: "lab" });
  await node.reaches(silent.id, "SUCCESS");
  expect(await get(`/task/${silent.id}/log/losses`)).toBe("[]");
  const stuck = await node.submit({ type: "echo_task", driver: "broken" });
  const cause = "the plug-in broken exited with code 9 (stderr: no licence)";
  const [why, doctor] = await Promise.all([cli.blanket("why", stuck.id), cli.blanket("doctor")]);
  for (const { out } of [why, doctor]) expect(out).toContain(cause);
  expect(await get("/metrics")).toContain('blanket_plugin_up{plugin="broken"} 0');
  expect(await get("/config/")).not.toContain(agentToken);

  const refused = await node.submit({ type: "echo_task", driver: "broken", secrets: { A: "b" } });
  expect((await cli.blanket("why", refused.id)).out).toContain("cannot pass the task's secrets");

  await node.request("PUT", "/secret/KEY", { value: "hunter2-hunter2" });
  const { id } = await node.submit({ type: "remote", secrets: { OWN: "carrot" } });
  const log = () => get(`/task/${id}/log`);
  await eventually("it has printed", async () => (await log()).includes("one"));
  process.kill(first, "SIGKILL");
  const second = await readyPid(first);
  // A plug-in that hangs does not notice that its stdin has closed.
  process.kill(second, "SIGSTOP");
  await node.kill("SIGKILL");
  await eventually("the plug-in has died with the node", () => !isAlive(second));
  writeFileSync(join(node.dataDirectory, "results", id, "go"), "");
  node = await node.restart();
  expect(await node.reaches(id, "ERROR", "LOST")).toMatchObject({ exitCode: 3, attempt: 1 });
  expect(await cli.output("logs", id)).toBe("one ***\ntwo *** ***\n");
});
