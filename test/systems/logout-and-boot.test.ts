/**
 * Goal: tasks survive a logout, and a boot whose mounts and groups are late.
 * Method: machines with real systemd, logind and sshd, and each kind of installation.
 */
import { beforeAll, describe, expect, test } from "vitest";

import { eventually } from "../support/eventually.ts";
import { createLab } from "../support/hosts/lab.ts";
import type { Login, SystemdMachine } from "../support/hosts/systemd-machines.ts";
import { useMachines } from "../support/hosts/use-machines.ts";
import { needsFile } from "../support/needs.ts";

const slow = { timeout: 400_000 };
const dropIns = "/etc/systemd/logind.conf.d";
const removeIpc =
  "busctl get-property org.freedesktop.login1 /org/freedesktop/login1 org.freedesktop.login1.Manager RemoveIPC";
const logindPid = "systemctl show -p MainPID systemd-logind";
const lingering = "ls /var/lib/systemd/linger";
const telling = (pattern: RegExp) => ({ code: 0, err: expect.stringMatching(pattern) });

/** The worker opens the queue's semaphores by name, after the pipe `go` has been closed. */
const train = `import multiprocessing as mp
def work(queue): queue.put(1)
if __name__ == "__main__":
    context = mp.get_context("spawn")
    queue = context.Queue()
    open("started", "w").close()
    open("go").read()
    worker = context.Process(target=work, args=(queue,))
    worker.start()
    worker.join()
    assert worker.exitcode == 0`;

function write(login: Login, path: string, text: string) {
  return login.output(`mkdir -p $(dirname ${path}); cat >${path} <<'END'\n${text}\nEND`);
}

async function succeeds(login: Login, command: string) {
  await eventually(command, () => login.output(`${command} && echo ok`), 120_000);
}

async function atBoot(root: Login, unit: string, text: string, target = "multi-user") {
  const head = "[Unit]\nDefaultDependencies=no";
  await write(root, `/etc/systemd/system/${unit}`, `${head}\n${text}`);
  await root.output(`systemctl add-wants ${target}.target ${unit}`);
}

/** From the next boot on, /mnt/nas appears after 20 s. With `nofail`, fstab orders no target. */
async function addLateMount(root: Login, { isNofail }: { isNofail: boolean }) {
  await write(root, "/srv/nas/go.sh", "id -un");
  await atBoot(root, "remote-fs.target", "");
  await atBoot(root, "nas.service", "[Service]\nType=oneshot\nExecStart=sleep 20");
  const order = `After=nas.service\n${isNofail ? "" : "Before=remote-fs.target"}`;
  const mount = "[Mount]\nWhat=/srv/nas\nWhere=/mnt/nas\nOptions=bind";
  await atBoot(root, "mnt-nas.mount", `${order}\n${mount}`, "remote-fs");
}

/** The node has one slot. */
async function queueBehindBusySlot(login: Login) {
  await login.output("blanket run -- 'touch ~/busy; sleep 1000'");
  await succeeds(login, "test -e busy");
  await login.output("blanket run --name sweep --array 1-3 -- 'sh /mnt/nas/go.sh {}'");
  await login.output("blanket run --name there --cwd /mnt/nas -- sh go.sh");
}

async function reboot(machine: SystemdMachine) {
  await machine.powerCut();
  await machine.boot();
  await machine.root.output("until ss -Htl sport 8773 | grep -q .; do sleep 1; done");
}

describe("a system service with accounts", slow, () => {
  needsFile("/usr/bin/python3");
  const site = useMachines(["rabbit"]);
  let rabbit: SystemdMachine;
  let root: Login;
  let archive: string;

  beforeAll(async () => {
    [rabbit] = site().machines;
    root = rabbit.root;
    archive = `--archive ${site().archiveWith("first")}`;
    await createLab([rabbit]);
  }, slow.timeout);

  test("add changes logind without restarting it, and says so", async () => {
    const pid = await root.output(logindPid);
    const add = `blanket add --new --system --accounts @lab,cal --slots 1 ${archive} rabbit`;
    expect(await root.run(add)).toMatchObject(telling(/RemoveIPC=no .*60-blanket.conf/));
    await root.output("rm .config/blanket/contexts*");
    expect(await root.output(`${removeIpc}; ${logindPid}`)).toBe(`b false\n${pid}`);
  });

  test("a multiprocessing job succeeds after its student has logged out", async () => {
    const bea = rabbit.login("bea");
    await write(bea, "train.py", train);
    await bea.output("mkfifo go; blanket run --here -d --name train -- python3 train.py");
    await succeeds(bea, "test -e started");
    // logind deletes this file after the IPC objects.
    await root.output("while [ -e /run/systemd/users/$(id -u bea) ]; do sleep 1; done");
    expect(await bea.run(": >go; blanket wait train")).toMatchObject({ code: 0 });
  });

  test("doctor finds an older setup, and upgrade repairs it beside an admin's edit", async () => {
    const unit = "/etc/systemd/system/blanket.service";
    await root.output(`rm -r ${dropIns}; systemctl kill -s HUP systemd-logind
      sed -i '/remote-fs/d; /MEMLOCK/d; /^ExecStart=/i ExecStartPre=/bin/true' ${unit}
      systemctl daemon-reload; systemctl restart blanket`);
    await succeeds(root, "blanket doctor | grep RemoveIPC=no");
    expect(await root.run(`blanket upgrade -y ${archive} rabbit`)).toMatchObject(
      telling(/RemoveIPC=no/),
    );
    const text = await root.output(`cat ${unit}`);
    for (const line of ["After=remote-fs", "LimitMEMLOCK=infinity", "ExecStartPre=/bin/true"])
      expect(text).toContain(line);
  });

  test("waiting tasks succeed after a boot with a late mount and a late group", async () => {
    await addLateMount(root, { isNofail: false });
    // Counted from the node's start, or the wait for the mount would hide it.
    const late = "ExecStart=sh -c 'sleep 10; groupadd -g 27000 -U bea lab'";
    await atBoot(root, "lab.service", `After=blanket.service\n[Service]\n${late}`);
    await queueBehindBusySlot(rabbit.login("bea"));
    await root.output("groupdel lab; userdel cal");
    await reboot(rabbit);
    expect(await root.run("blanket wait sweep there")).toMatchObject({ code: 0 });
    expect(await root.output("blanket logs there")).toBe("bea");
    const findings = await root.output("blanket doctor");
    expect(findings).toMatch(/cal in accounts[^]*people are isolated/);
    expect(findings).not.toMatch(/@lab|logout/);
  });

  test("uninstall restores logind", async () => {
    expect(await root.run("blanket uninstall rabbit --purge -y")).toMatchObject(
      telling(/60-blanket.conf is removed/),
    );
    expect(await root.output(`test ! -e ${dropIns} && ${removeIpc}`)).toBe("b true");
  });

  test("service install changes logind only for a person, and notices an override", async () => {
    await root.output(`blanket service install --run-as daemon && test ! -e ${dropIns}`);
    await write(root, `${dropIns}/99-site.conf`, "[Login]\nRemoveIPC=yes");
    const install = "blanket service install --force --run-as ada";
    expect(await root.run(install)).toMatchObject(telling(/still has RemoveIPC=yes/));
    await root.output(`rm ${dropIns}/99-site.conf; ${install}`);
    expect(await root.output(removeIpc)).toBe("b false");
  });
});

describe("a node without root", slow, () => {
  const site = useMachines(["rabbit"]);
  let rabbit: SystemdMachine;
  let ada: Login;
  let add: string;

  beforeAll(() => {
    [rabbit] = site().machines;
    ada = rabbit.ada;
    add = `blanket add --new --slots 1 --archive ${site().archiveWith("first")} rabbit`;
  }, slow.timeout);

  test("doctor tells a node that was started by hand what a logout does", async () => {
    const pid = await ada.output("nohup blanket node --data by-hand &>log </dev/null & echo $!");
    await succeeds(ada, "blanket ps");
    expect(await ada.output("blanket doctor")).toMatch(/shared memory.*enable-linger ada/);
    await ada.output(`kill ${pid}; tail --pid ${pid} -f /dev/null`);
  });

  test("a user service waits for a mount that has nofail", async () => {
    expect(await ada.run(add)).toMatchObject(telling(/lingering is now on/));
    await ada.output("rm .config/blanket/contexts*");
    await addLateMount(rabbit.root, { isNofail: true });
    await queueBehindBusySlot(ada);
    await reboot(rabbit);
    expect(await ada.run("blanket wait sweep there")).toMatchObject({ code: 0 });
  });

  test("uninstall turns lingering off only if add turned it on", async () => {
    const uninstall = "blanket uninstall rabbit --purge -y";
    expect(await ada.run(uninstall)).toMatchObject(telling(/lingering is off/));
    expect(await ada.output(lingering)).toBe("");
    await ada.output(`loginctl enable-linger && ${add} && ${uninstall}`);
    expect(await ada.output(lingering)).toBe("ada");
  });

  test("service install turns lingering on", async () => {
    await ada.output("loginctl disable-linger; blanket service install --user");
    expect(await ada.output(lingering)).toBe("ada");
  });
});
