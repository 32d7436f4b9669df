/**
 * Goal: a student runs, fixes and schedules a workflow from her own file, without an admin and out
 * of her colleague's sight. Her hours outlast her tasks and their node.
 * Method: one story on two machines with real systemd, Unix users and SMTP. She submits on rabbit,
 * and her steps run on otter.
 */
import { beforeAll, expect, test } from "vitest";

import { eventually } from "../support/eventually.ts";
import { readMails, startStudentLab, untilReady, writeFile } from "../support/hosts/student-lab.ts";
import type { Login } from "../support/hosts/systemd-machines.ts";
import { useMachines } from "../support/hosts/use-machines.ts";
import { needs } from "../support/needs.ts";

needs("curl");
const site = useMachines(["rabbit", "otter"]);

const waitMs = 60_000;
const json = async (login: Login, words: string) =>
  JSON.parse(await login.output(`blanket ${words} --json`));

/** Each step notes its start in her home. Only she may see a word that starts with `canary`. */
const flow = `# canary-file
tags = ["node:otter"]
files_to_include = [["train.sh"]]

[steps.prepare]
command = "echo prepare >> ~/ran; echo 21 > data"
outputs = ["data"]

[steps.train]
needs = ["prepare"]
resources = { gpus = 1 }
command = "echo train >> ~/ran; ./train.sh > model"
outputs = ["model"]

[steps.report]
needs = ["train"]
command = "echo report >> ~/ran; cat inputs/train/canary-typo || exit 7"
`;

const script = `#!/bin/sh
# canary-script
sleep 2
echo "$(id -un) got $((2 * $(cat inputs/prepare/data)))"
`;

let admin: Login;
let ada: Login;
let run: string;

beforeAll(async () => {
  await startStudentLab(site());
  ({ root: admin, ada } = site().machines[0]);
  await writeFile(ada, "flow.toml", flow);
  await writeFile(ada, "train.sh", script);
  await ada.output("chmod +x train.sh");
});

const stepsRun = () => site().machines[1].ada.output("xargs < ran");

test("her file runs, and only she gets the mail about its failure", async () => {
  run = await ada.output("blanket submit ./flow.toml --notify mail -q");
  expect(await ada.run(`blanket wait ${run}`)).toMatchObject({ code: 1 });
  expect(await stepsRun()).toBe("prepare train report");
  const mail = await eventually("a mail arrives", async () => (await readMails(site()))[0], waitMs);
  expect(mail.to).toEqual(["ada@lab.test"]);
  expect(mail.text).toMatch(/^Subject: .*ada.*failed/m);
  expect(mail.text).toMatch(/report.*code 7/);
  expect(mail.text).toContain("cat: ***: No such file");
});

test("her colleague can read neither the file nor the logs", async () => {
  const steps = await json(ada, `ps -a --group ${run}`);
  const { id: step } = steps.find(({ state }) => state === "ERROR");
  const rest = "curl -fsS 127.0.0.1:8773";
  const reads = [
    `blanket show ${run} --toml`,
    `blanket logs ${run}`,
    `blanket logs ${step}`,
    `blanket get ${step} got && grep -r canary got`,
    `${rest}/task/${run}/files/.blanket/type.toml`,
    `${rest}/results/${step}/train.sh`,
    `${rest}/results/${step}/blanket.stderr.log`,
  ];
  for (const read of reads) expect(await ada.output(`${read} 2>&1`), read).toContain("canary");
  const views = [run, step].flatMap((id) => [`blanket show ${id} --json`, `blanket why ${id}`]);
  views.push("blanket ps -a --json", "blanket ls types --json", `${rest}/task/${run}`);

  for (const machine of site().machines) {
    const ben = machine.login("ben");
    for (const read of reads) {
      const refused = { out: "", err: expect.stringMatching(/private|403/) };
      expect(await ben.run(read), read).toMatchObject(refused);
    }
    expect(await ben.output(views.join(" && "))).not.toContain("canary");

    const search = "grep -rlsD skip canary- /var /tmp /run /dev/shm /etc/blanket";
    const paths = (await machine.root.run(search)).out.trim().split("\n");
    expect(paths).toContainEqual(expect.stringContaining("/var/lib/blanket/"));
    // By their full paths, because he may be able to enter a directory that he cannot list.
    expect(await ben.run(`grep -l canary- ${paths.join(" ")}`)).toMatchObject({ out: "" });
  }
});

test("after her fix, only the failed step runs again", async () => {
  await ada.output("sed -i s/canary-typo/model/ flow.toml");
  const retried = await ada.output(`blanket retry ${run} -f flow.toml -q`);
  await ada.output(`blanket wait ${retried}`);
  expect(await stepsRun()).toBe("prepare train report report");
  expect(await ada.output(`blanket logs ${retried}`)).toContain("ada got 42");
});

test("a file that asks for a secret is refused, also through a stored type", async () => {
  const direct = 'command = "printenv KEY"\nsecrets = ["KEY"]\n';
  await writeFile(admin, "deploy.toml", direct);
  await admin.output("echo correct horse | blanket secret set KEY && blanket apply deploy.toml");
  const before = await admin.output("blanket ps -aq");
  for (const text of [direct, `[steps.a]\n${direct}`, '[steps.a]\ntype = "deploy"\n']) {
    await writeFile(ada, "asks.toml", text);
    for (const words of ["submit", "schedule add asks @daily"]) {
      expect(await ada.run(`blanket ${words} ./asks.toml`), text).toMatchObject({
        out: "",
        err: expect.stringContaining("secret"),
      });
    }
  }
  expect(await admin.output("blanket ps -aq; blanket schedule ls -q")).toBe(before);
});

test("her schedule runs after a reboot, without her copy of the file", async () => {
  const { machines } = site();
  await ada.output("blanket schedule add often '@every 20s' ./flow.toml && rm flow.toml train.sh");
  for (const machine of machines) await machine.shutDown();
  const offAt = Date.now();
  await Promise.all(machines.map((machine) => machine.boot()));
  await untilReady(machines);
  async function newRun() {
    const runs = await json(admin, "ps --schedule often -s SUCCESS");
    return runs.find(({ createdAt }) => Date.parse(createdAt) > offAt);
  }
  const { id } = await eventually("a tick succeeds", newRun, 2 * waitMs);
  expect(await ada.output(`blanket logs ${id}`)).toContain("ada got 42");
});

test("her hours outlast her tasks and their node", async () => {
  const [rabbit] = site().machines;
  await ada.output("blanket schedule rm often && blanket wait all");
  await admin.output("blanket drain otter");
  const hours = await json(admin, "ls owners --since 30d");
  const { cpuHours, gpuHours } = hours.find(({ name }) => name === "ada");
  expect(gpuHours * 3_600).toBeGreaterThan(3);
  expect(cpuHours).toBeGreaterThanOrEqual(gpuHours);

  await ada.output("blanket rm all --mine -yq");
  await admin.output(`set -e; blanket drain otter --evacuate
    blanket uninstall otter --purge -y; blanket rm node otter -y; systemctl restart blanket`);
  await untilReady([rabbit]);
  expect(await admin.output("blanket ps -aq --owner ada")).toBe("");
  expect(await json(admin, "ls owners --since 30d")).toEqual(hours);
  const recipients = (await readMails(site())).flatMap(({ to }) => to);
  expect(new Set(recipients)).toEqual(new Set(["ada@lab.test"]));
});
