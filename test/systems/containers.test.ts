/**
 * Goal: a task in a container behaves like any task, and leaves nothing behind.
 * Method: real nodes and real podman, as root and rootless, with an image that has only BusyBox.
 */

import { existsSync, mkdirSync, readdirSync, rmSync, statSync, symlinkSync } from "node:fs";
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";

import { afterAll, beforeAll, describe, expect, it, onTestFinished } from "vitest";

import { controlOf } from "../../src/adapters/driver-container/command-lines.ts";
import { reportPath } from "../../src/adapters/driver-container/entry-script.ts";
import { reportFile } from "../../src/adapters/driver-container/runtime.ts";
import { createCli } from "../support/cli.ts";
import { putDataAt } from "../support/data-sets.ts";
import { eventually } from "../support/eventually.ts";
import { isAlive, processesWith } from "../support/keeper.ts";
import { skipUnless } from "../support/needs.ts";
import { killKeeper } from "../support/node.ts";
import { canRun, useSystem } from "../support/systems/box.ts";
import {
  type Account,
  asRoot,
  asTester,
  type ContainerNode,
  startContainerNode,
  testerId,
} from "../support/systems/containers.ts";
import { canRunPodman, startPodman } from "../support/systems/podman.ts";

const untilReleased = ": >ready; until [ -e release ]; do sleep 0.05; done";
const secret = "hunter2-hunter2";
const types = {
  secretive: 'secrets = ["KEY"]',
  bashful: 'executor = "bash"',
  hasty: "kill_grace = 0",
};

describe("podman", () => {
  skipUnless(canRunPodman(), "needs the box and podman");
  const podman = useSystem(startPodman);
  let account: Account;
  let own: ContainerNode;

  function useNode(open: () => Account | Promise<Account>, config = ""): void {
    beforeAll(async () => {
      account = await open();
      own = await startContainerNode(account, { image: podman().image, types, config });
    });
    afterAll(async () => {
      await own.node.dispose();
      rmSync(own.directory, { recursive: true, force: true });
    });
  }

  const containers = () => account.run("podman", "ps", "--all", "--format={{.Names}}");
  async function expectNothingOf(id: string): Promise<void> {
    expect(await containers()).not.toContain(id);
    // podman's monitor exits a moment after its container.
    await eventually("its processes are gone", () => {
      const left = processesWith(id).map((pid) => readFileSync(`/proc/${pid}/cmdline`, "utf8"));
      if (left.length > 0) throw new Error(left.join("\n").replaceAll("\0", " "));
      return true;
    });
  }

  function readsDataSets(tags: string[]): void {
    it("reads a data set at its path on the host, and cannot change it", { tags }, async () => {
      await putDataAt(own.node.url, "cats", { labels: "tabby\n" });
      const command = 'cat a/labels "$BLANKET_DATA_B/labels"; chmod u+w a/labels';
      const task = await own.run(command, { data: ["cats:a", "cats:b"] });
      expect(own.read(task.id)).toBe("tabby\ntabby\n");
      expect(own.read(task.id, "blanket.stderr.log")).toContain("Read-only file system");
    });
  }

  function runsLikeAnyTask(tags: string[]): void {
    it("passes a submitter's secret, which no other user can see", async () => {
      const command = `echo "\${#PIN} $PIN"; ${untilReleased}`;
      const id = await own.start(command, { secrets: { PIN: "pelican" } });
      const places = [podman().directory, own.directory, "/run"].join(" ");
      const search = `cat /proc/[0-9]*/cmdline; grep -rhasF -Dskip "$(printf 'peli%s' can)" ${places}; true`;
      const stranger = ["--reuid=54321", "--regid=54321", "--clear-groups", "sh", "-c", search];
      expect(await podman().run("setpriv", ...stranger)).not.toContain("pelican");
      writeFileSync(own.pathOf(id, "release"), "");
      await own.ended(id);
      expect(own.read(id)).toBe("7 ***\n");
    });

    it("runs a command with its variables, files and exit code", { tags }, async () => {
      const environment = {
        TEXT: "a 'b'\n$(c)",
        HOME: "/nowhere",
        CONTAINERS_CONF: "/nowhere",
        CONTAINER_HOST: "unix:///nowhere",
      };
      const task = await own.run(
        `printf '%s|' "$TEXT" "$HOME" "$CONTAINERS_CONF" "$PATH" "$PWD"; env | grep -c _VALUE_[0-9]
        echo n=1 >"$BLANKET_OUTPUT"; echo oops >&2; exit 125`,
        { environment },
      );
      expect(task).toMatchObject({
        state: "ERROR",
        exitCode: 125,
        reason: "the command exited with code 125",
      });
      const directory = own.pathOf(task.id, "");
      expect(own.read(task.id)).toBe(`${environment.TEXT}|/nowhere|/nowhere|/bin|${directory}|0\n`);
      expect(own.read(task.id, "blanket.stderr.log")).toBe("oops\n");
      expect(statSync(own.pathOf(task.id, "blanket.output")).uid).toBe(account.userId);
      await expectNothingOf(task.id);
    });

    it("gives every process its grace on cancel", { tags }, async () => {
      const child = `trap "sleep 0.3; echo bye; exit" TERM; ${untilReleased}`;
      const id = await own.start(`echo 40 >"$BLANKET_PROGRESS_FILE"; sh -c '${child}'; echo more`);
      await eventually("it has progress", async () => (await own.node.task(id)).progress === 40);
      await own.node.request("PUT", `/task/${id}/cancel`);
      expect(await own.ended(id)).toMatchObject({ state: "STOPPED" });
      expect(own.read(id)).toBe("bye\n");
      await expectNothingOf(id);
    });

    it("starts again after a preemption, although it exits with 0", async () => {
      const [{ resources }] = await (await own.node.request("GET", "/node/")).json();
      const whole = { resources: { memory: resources.total.memory } };
      const command = `[ $BLANKET_ATTEMPT = 2 ] && exit; trap "exit 0" TERM; ${untilReleased}`;
      const id = await own.start(command, { ...whole, preemptible: true });
      await own.run("true", whole);
      const attempts = [{ cause: "preempted" }, { exitCode: 0 }];
      expect(await own.ended(id)).toMatchObject({ state: "SUCCESS", attempts });
      await expectNothingOf(id);
    });

    it("leaves nothing if it is cancelled while the container starts", async () => {
      for (let delayMs = 0; delayMs < 300; delayMs += 10) {
        const id = await own.submit("trap '' TERM; sleep 600", { type: "hasty" });
        await own.node.reaches(id, "RUNNING");
        await new Promise((resolve) => setTimeout(resolve, delayMs));
        await own.node.request("PUT", `/task/${id}/cancel`);
        expect(await own.ended(id)).toMatchObject({ state: "STOPPED" });
        await expectNothingOf(id);
      }
    });

    // The test above meets this case only rarely.
    it("ends an unstarted container that has lost its monitor and its record", async () => {
      const [host, name] = [{ directory: own.shared, environment: {} }, "blanket-unstarted"];
      const report = reportFile(host, name);
      await account.run("sh", "-c", 'mkdir "${0%/*}" && : >"$0"', report);
      const flags = [`--name=${name}`, "--user=1000", `--volume=${report}:${reportPath}`];
      await account.run("podman", "create", ...flags, podman().image, "true");
      onTestFinished(() => account.run("podman", "rm", "--force", "--time=0", name));
      await account.run("podman", "init", name);
      const pidOf = async (field: string) =>
        Number(await account.run("podman", "inspect", `--format={{.State.${field}}}`, name));
      const [monitor, first] = [await pidOf("ConmonPid"), await pidOf("Pid")];
      process.kill(monitor, "SIGKILL");
      await eventually("the monitor is gone", () => !isAlive(monitor));
      expect(isAlive(first)).toBe(true);
      // Without a record, `podman rm --ignore` does as little as `true`.
      await account.run(...controlOf(host, { name: "podman", program: "true" }, name).teardown);
      await eventually("its first process is gone", () => !isAlive(first), 5_000);
    });

    it("ends a container at its timeout with no daemon, after the keeper's death", async () => {
      const id = await own.start(`trap '' TERM; ${untilReleased}`, { type: "hasty", timeout: 12 });
      await own.node.kill("SIGKILL");
      await killKeeper(own.node.dataDirectory);
      await own.restart();
      await own.node.kill("SIGKILL");
      await eventually("it is removed", async () => !(await containers()).includes(id), 60_000);
      await own.restart();
      expect(await own.ended(id)).toMatchObject({ state: "TIMEDOUT" });
      await expectNothingOf(id);
    });
  }

  describe("as root", () => {
    useNode(() => asRoot(podman()));
    runsLikeAnyTask(["smoke"]);
    readsDataSets(["smoke"]);

    it("quotes the cause if the command cannot start", { tags: ["smoke"] }, async () => {
      const cases = [
        [{ image: "localhost/absent:1", driverOptions: { pull: "never" } }, "image not known"],
        [{ image: "team/absent:1", driverOptions: { pull: "never" } }, "docker.io/team/absent:1"],
        [{ type: "bashful" }, "bash was not found in the image"],
        [{ driverOptions: { network: "absent" } }, "network not found"],
        [{ driverOptions: { user: "--privileged" } }, '"--privileged"'],
        [{ driverOptions: { mounts: "/etc" } }, 'does not allow mounting "/etc"'],
        [{ driverOptions: { mounts: `${own.shared}/out` } }, 'resolves to "/etc"'],
      ] as const;
      symlinkSync("/etc", join(own.shared, "out"));
      const tasks = await Promise.all(cases.map(([more]) => own.run("true", more)));
      expect(tasks.map(({ state, reason }) => [state, reason])).toEqual(
        cases.map(([, text]) => ["ERROR", expect.stringContaining(text)]),
      );
    });

    it("reports limits and the container's own usage", { tags: ["smoke"] }, async () => {
      const resources = { memory: "40MiB", cpus: 1, pids: 20 };
      const hold = (bytes: string) => `dd if=/dev/zero of=/dev/null bs=${bytes} count=1; exit 0`;
      const [fits, over] = await Promise.all(
        ["20M", "100M"].map((bytes) => own.run(hold(bytes), { resources })),
      );
      expect(fits).toMatchObject({ state: "SUCCESS", reason: null });
      expect((fits?.usage?.memoryBytesPeak ?? 0) / 2 ** 20).toBeCloseTo(22, -1);
      expect(over).toMatchObject({ state: "ERROR", signal: "SIGKILL" });
      expect(over?.reason).toContain("out of memory");
      expect(existsSync(own.pathOf(over?.id ?? "", "oom"))).toBe(false);
    });

    it("with the OOM policy continue, tells of a kill and goes on", async () => {
      const more = { resources: { memory: "40MB" }, oomPolicy: "continue" };
      const hog = "dd if=/dev/zero of=/dev/null bs=100M count=1";
      const id = await own.start(`${hog}; ${untilReleased}`, more);
      await expect
        .poll(
          async () => (await own.node.request("GET", `/task/${id}/log/raw?stream=stderr`)).text(),
          { timeout: 30_000 },
        )
        .toContain("killed a process: out of memory (limit 40 MB)");
      writeFileSync(own.pathOf(id, "release"), "");
      const reason = expect.stringContaining("1 process was killed");
      expect(await own.ended(id)).toMatchObject({ state: "SUCCESS", reason });
      expect(await own.run(hog, more)).toMatchObject({ state: "ERROR", cause: "out-of-memory" });
    });

    it("ends at once if a child is killed for memory", { tags: ["smoke"] }, async () => {
      // As in a pool of workers, the parent waits for a result that its child never sends.
      const pool = "mkfifo results; exec 4<>results; (tail /dev/zero && echo >&4) & read -r x <&4";
      const more = { resources: { memory: "40MB" }, timeout: 600 };
      const commands = ["tail /dev/zero; sleep 600", pool];
      for (const task of await Promise.all(commands.map((command) => own.run(command, more)))) {
        expect(task).toMatchObject({ state: "ERROR", cause: "out-of-memory" });
        expect(task.reason).toBe("Killed: out of memory (limit 40 MB).");
        await expectNothingOf(task.id);
      }
    });

    it("names a kill for memory if the task is stopped later", async () => {
      const more = { type: "hasty", resources: { memory: "40MB" }, oomPolicy: "continue" };
      const hang = "trap '' TERM; tail /dev/zero; : >ready; sleep 600";
      const [cancelled, timedOut] = await Promise.all([
        own.start(hang, more),
        own.start(hang, { ...more, timeout: 10 }),
      ]);
      await own.node.request("PUT", `/task/${cancelled}/cancel`);
      const reason = expect.stringContaining("1 process was killed for lack of memory");
      expect(await own.ended(cancelled)).toMatchObject({ state: "STOPPED", reason });
      expect(await own.ended(timedOut)).toMatchObject({ state: "TIMEDOUT", reason });
    });

    it("finds a local image by its short name", async () => {
      expect(await own.run("true", { image: "tiny:1" })).toMatchObject({ state: "SUCCESS" });
    });

    it("keeps secrets out of logs, command lines and the keeper's journal", async () => {
      await own.node.request("PUT", "/secret/KEY", { value: secret });
      const id = await own.start(`echo "$KEY" | tee key; ${untilReleased}`, { type: "secretive" });
      const commandLines = await account.run("sh", "-c", "cat /proc/[0-9]*/cmdline; true");
      const journal = readFileSync(join(own.node.dataDirectory, "keeper", "journal"), "utf8");
      expect(commandLines + journal).not.toContain(secret);
      writeFileSync(own.pathOf(id, "release"), "");
      await own.ended(id);
      expect([own.read(id), own.read(id, "key")]).toEqual(["***\n", `${secret}\n`]);
    });

    it("has mounts, cwd, stdin and another user, despite an entry point", async () => {
      const archive = join(podman().directory, "image.tar");
      const changes = ["--change=ENV=PATH=/bin", "--change=ENTRYPOINT=false", "--change=USER=7"];
      await account.run("podman", "import", ...changes, archive, "localhost/entry:1");
      mkdirSync(join(own.shared, "a b"));
      writeFileSync(join(own.shared, "a b", "input"), "given\n");
      const task = await own.run(
        `cat input; pwd; id -u; touch new || echo refused; echo n=1 >"$BLANKET_OUTPUT"`,
        {
          image: "localhost/entry:1",
          cwd: "/in",
          driverOptions: { mounts: `${own.shared}/a b:/in:ro`, user: "1234" },
        },
      );
      expect(task).toMatchObject({ exitCode: 0, reason: null });
      expect(own.read(task.id)).toBe("given\n/in\n1234\nrefused\n");
      const { image } = podman();
      const cli = createCli(own.node.url);
      const flags = ["--image", image, "--cwd", own.shared, "--stdin"];
      const ran = cli.start(["run", "-q", ...flags, "--", "sh", "-c", "ls -d a*; cat"]);
      ran.child.stdin?.end("piped\n");
      const { id } = await own.ended((await ran.ended).out.trim());
      expect(own.read(id)).toBe("a b\npiped\n");
    });

    it("finds containers again after a restart, and removes strays", async () => {
      const [running, endsUnseen] = await Promise.all([
        own.start(`${untilReleased}; exit 3`),
        own.start(`${untilReleased}; exit 127`),
      ]);
      const format = '--format={{index .Labels "blanket.node"}}';
      const [nodeId] = (await account.run("podman", "ps", format)).split("\n");
      await own.node.kill("SIGKILL");
      writeFileSync(own.pathOf(endsUnseen, "release"), "");
      const create = (name: string, node = nodeId) =>
        account.run(
          "podman",
          "create",
          `--name=${name}`,
          `-l=blanket.node=${node}`,
          podman().image,
          "true",
        );
      await create("blanket-stray");
      await create("blanket-foreign", "another");
      await own.restart();
      await eventually("the stray is removed", async () => !(await containers()).includes("stray"));
      expect(await containers()).toContain("blanket-foreign");
      writeFileSync(own.pathOf(running, "release"), "");
      expect(await own.ended(running)).toMatchObject({
        exitCode: 3,
        reason: "the command exited with code 3",
      });
      expect(await own.ended(endsUnseen)).toMatchObject({
        exitCode: 127,
        reason: "the command exited with code 127",
      });
      const files = () => readdirSync(join(own.node.dataDirectory, "containers"));
      await eventually("their files are removed", () => files().join() === "podman.used");
    });
  });

  describe("with a task user", () => {
    useNode(() => asRoot(podman()), 'task_user = "nobody"');
    readsDataSets([]);

    it("runs as that user, and as no other", async () => {
      const task = await own.run('touch made ~/own; [ "$USER $(whoami)" = "nobody nobody" ]');
      expect(task).toMatchObject({ state: "SUCCESS" });
      expect(statSync(own.pathOf(task.id, "made")).uid).toBe(65_534);
      const asOther = await own.run("true", { driverOptions: { user: "0" } });
      expect(asOther.reason).toContain("task_user");
    });
  });

  describe("rootless", () => {
    skipUnless(canRun("newuidmap"), "needs the box and newuidmap");
    useNode(async () => {
      const tester = await asTester(podman());
      // Ends podman's pause process, so that the node has to start it.
      await tester.run("podman", "system", "migrate");
      return tester;
    });
    runsLikeAnyTask([]);
    readsDataSets([]);

    it("does not take podman's pause process for another task's leftover", async () => {
      await account.run("podman", "system", "migrate");
      const plain = await own.start(untilReleased, { image: undefined });
      expect(await own.run("true")).toMatchObject({ state: "SUCCESS", reason: null });
      writeFileSync(own.pathOf(plain, "release"), "");
      expect(await own.ended(plain)).toMatchObject({ state: "SUCCESS", reason: null });
    });

    it("says that cgroup v1 did not enforce the limits, and has no usage", async () => {
      const task = await own.run("touch made", { resources: { memory: "40MiB" } });
      expect(task).toMatchObject({ state: "SUCCESS", usage: null });
      expect(task.reason).toContain("did not enforce the task's limits (memory)");
      expect(statSync(own.pathOf(task.id, "made")).uid).toBe(testerId);
    });
  });
});
