/**
 * Goal: with `accounts`, a person's image is pulled, opened and run only as that person.
 * Method: a root node on a machine with real users, Apptainer and a registry on its loopback.
 */
import { beforeAll, expect, it } from "vitest";

import type { TaskView } from "../../src/core/task/task-view.ts";
import { eventually } from "../support/eventually.ts";
import { useMachines } from "../support/hosts/use-machines.ts";
import { needs } from "../support/needs.ts";
import { writeNvidiaSmi } from "../support/nvidia-smi.ts";
import { packImage } from "../support/systems/podman.ts";
import { testTool } from "../support/test-tools.ts";

needs("micromamba", "busybox");
const site = useMachines(["rabbit"], { hasFuse: true });
const as = (user: string) => (command: string) => site().machines[0].login(user).output(command);
const root = as("root");
const ada = as("ada");
const bob = as("bob");

const sif = "/opt/tiny.sif";
const named = "localhost:5000/lab/tiny:1";
const run = `blanket run --image ${sif}`;
const whoAndWhere = "echo $(id -u) in $APPTAINER_NAME";
const adaInside = "25000 in tiny.sif";

function logHas(id: string, text: string) {
  const check = async () => (await ada(`blanket logs ${id}`)).includes(text);
  return eventually(`${id} prints ${text}`, check, 30_000);
}

async function ended(id: string): Promise<TaskView> {
  return JSON.parse(await ada(`blanket wait ${id} >&2; curl -fsS 127.0.0.1:8773/task/${id}`));
}

beforeAll(async () => {
  await Promise.all([testTool("apptainer"), testTool("docker"), packImage(site().archives)]);
  writeNvidiaSmi(site().archives, { cards: [{}, {}] });
  await root("sh /mnt/blanket/test/support/hosts/images.sh");
  await ada(`cat >save.sh <<'END'
trap 'sleep 1; sha1sum /bin/busybox && echo saved; exit' TERM
trap 'echo poked' USR1
echo ready
while :; do sleep 0.2; done
END`);
}, 300_000);

it("runs an uploaded image with the task's files and exact variables", async () => {
  const value = 'a "b" $(id) `id` \\n\nc';
  const command = `{ ${whoAndWhere}; cat input; printf %s "$X"; } >out`;
  const id = await ada(`cp ${sif} .; echo given >input
    blanket run -q --image tiny.sif -f tiny.sif -f input --output out \
      -e 'X=${value}' -- '${command}'`);
  expect(await ended(id)).toMatchObject({ state: "SUCCESS", driver: "apptainer" });
  expect(await ada(`cat /var/lib/data/results/${id}/out`)).toBe(`${adaInside}\ngiven\n${value}`);
  await expect(ada(`${run} --follow -- exit 7`)).rejects.toThrow("exit 7");
});

it("reads a private data set, which the image cannot change", async () => {
  await ada("mkdir pets; echo tabby >pets/labels; blanket data put cats pets");
  const command = "cat cats/labels; chmod u+w cats/labels 2>&1; true";
  expect(await ada(`${run} --follow --data cats -- '${command}'`)).toMatch(/^tabby\n.*Read-only/);
});

it.each([
  ["--here", "./tiny.sif"],
  ["--here -d --follow", "tiny.sif"],
])("finds a relative image with %s", async (flags, image) => {
  await root(`install -D -o ada ${sif} '/srv/a b,c/tiny.sif'`);
  const line = `blanket run ${flags} --image ${image} -- '${whoAndWhere} $MINE $PWD' </dev/null`;
  expect(await ada(`cd /srv/a*; MINE=1 ${line}`)).toBe(`${adaInside} 1 /srv/a b,c`);
});

it("pulls once for a whole array, into each person's own cache", async () => {
  const pull = `blanket run --follow --image ${named}`;
  await expect(ada(`${pull} --driver-option pull=never -- true`)).rejects.toThrow("pull is never");
  const output = await ada(`${pull} --array 1-8 -- 'id -u; : {}' 2>&1`);
  expect(output.match(/\b25000$/gm)).toHaveLength(8);
  expect(output.match(/pulling/g)).toHaveLength(1);
  const requests = await root("wc -l /opt/registry.log");
  await ada(`${pull} -- true`);
  expect(await root("wc -l /opt/registry.log")).toBe(requests);
  await bob(`${pull} -e APPTAINER_CACHEDIR=/tmp/bob -- true`);
  expect(await root("stat -c '%U %a' ~ada/.apptainer/blanket /tmp/bob/blanket")).toBe(
    "ada 700\nbob 700",
  );
  await ada(`${pull} --driver-option pull=always -- true`);
  await expect(ada(`${pull}0 -- true`)).rejects.toThrow("manifest unknown");
});

it("reads an archive, and obeys a #! line", async () => {
  const script = "#!/bin/awk -f\nBEGIN { print 6 * 7 }";
  const line = `blanket run --follow --image docker-archive:/opt/tiny.tar -- '${script}'`;
  expect(await ada(line)).toBe("42");
});

it("keeps a colleague's images and files unreadable", async () => {
  await ada(`install -m 600 ${sif} /tmp/own.sif; cp /opt/tiny.tar .`);
  await ada("blanket run --follow --image /tmp/own.sif -- true");
  for (const flags of [
    "--image /tmp/own.sif",
    "--image docker-archive:/home/ada/tiny.tar",
    `--image ${sif} --driver-option mounts=/home/ada/.ssh:/mnt`,
    `--image ${sif} --cwd /home/ada/.ssh`,
  ]) {
    await expect(bob(`blanket run --follow ${flags} -- true`)).rejects.toThrow(
      /permission denied|not readable/,
    );
  }
});

it("refuses Docker, and an image for work without an account", async () => {
  await expect(ada(`${run} --driver docker -- true`)).rejects.toThrow("use the driver apptainer");
  await expect(root(`${run} --driver apptainer -- true`)).rejects.toThrow("cannot set image");
});

it("names only the reserved card", async () => {
  const command = "'echo card=$CUDA_VISIBLE_DEVICES $(which nvidia-smi)'";
  const other = await ada("blanket run -q --gpus 1 -- 'echo ready; sleep 600'");
  await logHas(other, "ready");
  const line = `${run} --follow -e APPTAINERENV_CUDA_VISIBLE_DEVICES=0,1`;
  expect(await ada(`${line} --gpus 1 -- ${command}`)).toBe("card=1 /usr/bin/nvidia-smi");
  expect(await ada(`${line} -- ${command}`)).toBe("card=");
  await ada(`blanket cancel ${other}`);
});

it("enforces memory, the timeout and the grace, and leaves no process", async () => {
  const hog = `awk 'BEGIN { s = "x"; for (i = 0; i < 28; i++) s = s s; system("sleep 600") }'`;
  const large = await ada(`${run} -q --memory 150MB -- ${hog}`);
  expect(await ended(large)).toMatchObject({ cause: "out-of-memory" });
  const deaf = await ada(`${run} -q --kill-grace 1s -- 'trap "" TERM; echo ready; sleep 600'`);
  await logHas(deaf, "ready");
  await ada(`blanket cancel ${deaf}`);
  expect((await ended(deaf)).reason).toContain("ran out");
  const slow = await ada(`${run} -q --timeout 2s -- '(setsid sleep 600 &); sleep 600'`);
  expect(await ended(slow)).toMatchObject({ state: "TIMEDOUT" });
  expect(await root("ps -u ada -o comm")).not.toMatch(/sleep|starter|squashfuse/);
});

it.each(["--cpus 0.5", "--tty"])(
  "enters and stops a task with %s after a restart",
  async (flag) => {
    const id = await ada(`${run} -q ${flag} -- 'sh ~/save.sh; echo unreached'`);
    await logHas(id, "ready");
    await root("systemctl restart node");
    await eventually("the node is up", () => root("curl -fs 127.0.0.1:8773/health/ready"), 60_000);
    expect(await ada(`blanket exec ${id} -- '${whoAndWhere}' </dev/null`)).toBe(adaInside);
    await ada(`blanket signal ${id} USR1`);
    await logHas(id, "poked");
    await ada(`blanket cancel ${id}`);
    expect(await ended(id)).toMatchObject({
      state: "STOPPED",
      reason: expect.not.stringContaining("ran out"),
    });
    expect(await ada(`blanket logs ${id}`)).toContain("saved");
  },
);

it("keeps the image after Ctrl-C on a terminal", async () => {
  const command = `trap : INT; echo ready; sleep 600; sha1sum /bin/busybox && ${whoAndWhere}`;
  const line = `${run} -i --name typed -- '${command}'`;
  const session = site().machines[0].ada.start(line, { terminal: true });
  await logHas("typed", "ready");
  session.child.stdin?.write("\u0003");
  expect((await session.ended).out).toContain(adaInside);
});

it("runs a stored type, its cleanup, steps and a schedule", async () => {
  await root(`cat >boxed.toml <<'END'
command = '${whoAndWhere} | tee state; exit $CODE'
cleanup.command = 'cp "$BLANKET_FAILED_DIRECTORY/state" ~/cleaned'
container.image = "${sif}"
END
cat >flow.toml <<'END'
steps.stored.type = "boxed"
steps.own = { command = '${whoAndWhere}', container.image = "${sif}" }
END
blanket apply boxed.toml flow.toml`);
  expect((await ada("blanket submit flow --follow")).split(adaInside)).toHaveLength(3);
  await ada("blanket submit boxed -e CODE=1");
  await ada(`blanket schedule add tick '@every 2s' --image ${sif} -- '${whoAndWhere} >~/ticked'`);
  for (const file of ["cleaned", "ticked"])
    expect(await eventually(`${file} exists`, () => ada(`grep . ${file}`), 30_000)).toBe(adaInside);
  await ada("blanket schedule pause tick");
});

it("runs a person's own file, whose image a retry can add or remove", async () => {
  const plain = `command = '${whoAndWhere}; false'`;
  const boxed = `${plain}\ncontainer.image = "${sif}"`;
  const submit = "blanket submit ./own.toml";
  const retry = "blanket retry last -f own.toml";
  for (const [text, line, log] of [
    [boxed, submit, adaInside],
    [plain, retry, "25000 in"],
    [boxed, retry, adaInside],
  ]) {
    const id = await ada(`cat >own.toml <<'END'\n${text}\nEND\n${line} -q`);
    expect((await ended(id)).requires).toEqual(
      expect.arrayContaining(text === boxed ? ["person-images"] : []),
    );
    expect(await ada(`blanket logs ${id}`)).toBe(log);
  }
});

it("passes doctor's trial, and has left nothing to root", async () => {
  await ada(`blanket doctor --driver apptainer --image ${sif}`);
  // The node creates the last directory at its start, to make it private.
  const places = "/opt/root-cache /root/.apptainer /var/lib/data/containers/*";
  expect(await root(`ls -d ${places}; grep ^run /opt/docker-calls; true`)).toBe("");
});
