/**
 * Goal: a fault of the Docker engine is never the task's, and a container is a usable place.
 * Method: real nodes, the real engine, and a registry on loopback.
 */

import { chownSync, mkdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { availableParallelism } from "node:os";
import { join } from "node:path";

import { afterAll, beforeAll, describe, expect, it, onTestFinished } from "vitest";

import { createCli } from "../support/cli.ts";
import { eventually } from "../support/eventually.ts";
import { skipUnless } from "../support/needs.ts";
import { useSystem } from "../support/systems/box.ts";
import {
  asRoot,
  type ContainerNode,
  startContainerNode,
  testerId,
} from "../support/systems/containers.ts";
import { canRunDocker, startDocker } from "../support/systems/docker.ts";

const smoke = { tags: ["smoke"] };
const untilReleased = ": >ready; until [ -e release ]; do sleep 0.05; done";

describe("Docker", () => {
  skipUnless(canRunDocker(), "needs the box and BusyBox");
  const docker = useSystem(startDocker);
  let own: ContainerNode;
  const startNode = (account) =>
    startContainerNode(account, {
      image: docker().image,
      runtime: "docker",
      config: "resources = { cpus = 512 }",
    });
  async function dispose({ node, directory }: ContainerNode) {
    await node.dispose();
    rmSync(directory, { recursive: true, force: true });
  }
  beforeAll(async () => void (own = await startNode(asRoot(docker()))));
  afterAll(() => dispose(own));
  const says = (id: string, text: string) =>
    eventually(
      `${id} says "${text}"`,
      async () =>
        JSON.stringify(await (await own.node.request("GET", `/task/${id}/why`)).json()).includes(
          text,
        ),
      90_000,
    );

  it.for([
    { flags: [], name: "without" },
    { flags: ["--live-restore"], name: "with" },
  ])(
    "a restart $name live-restore reruns a task once, and fails none",
    smoke,
    async ({ flags }) => {
      if (flags.length > 0)
        await docker()
          .stopEngine()
          .then(() => docker().startEngine(...flags));
      const beats = join(own.shared, `beats${flags.length}`);
      const command = `: >ready; while echo $BLANKET_ATTEMPT >>${beats}; [ $BLANKET_ATTEMPT = 1 ] || [ $((n += 1)) -lt 10 ]; do sleep 0.1; done`;
      const running = await own.start(command, {
        onLost: "rerun",
        driverOptions: { mounts: own.shared },
      });
      await docker().stopEngine();
      const waiting = await own.submit("true");
      await says(waiting, "the Docker engine does not answer");
      await says(running, "its container may still be running");
      await eventually(
        "it is released",
        async () => (await own.node.task(waiting)).state === "WAITING",
      );
      const doctor = await createCli(own.node.url).blanket("doctor");
      expect(doctor).toMatchObject({ code: 1, out: expect.stringMatching(/bad .*Docker engine/) });

      await docker().startEngine(...flags);
      expect(await own.ended(running)).toMatchObject({ state: "SUCCESS", attempt: 2 });
      expect(await own.ended(waiting)).toMatchObject({ state: "SUCCESS" });
      expect(readFileSync(beats, "utf8")).toMatch(/^(?:1\n)+(?:2\n)+$/);
      expect(await docker().run("docker", "ps", "--all", "--quiet")).toBe("");
    },
  );

  it("a task whose container is killed from outside is lost", async () => {
    const id = await own.start(untilReleased);
    await docker().run("docker", "kill", await docker().run("docker", "ps", "--quiet"));
    expect(await own.ended(id)).toMatchObject({ state: "LOST" });
  });

  it("the task of a node that is not root has its name, a home and its groups", smoke, async () => {
    const accounts = join(docker().directory, "passwd");
    writeFileSync(
      accounts,
      `${readFileSync("/etc/passwd", "utf8")}ada:x:${testerId}:${testerId}::/tmp:/bin/sh\n`,
    );
    const script = `mount --bind ${accounts} /etc/passwd; cd /; exec setpriv --reuid ${testerId} --regid ${testerId} --groups 777 "$@"`;
    const prefix = ["unshare", "--mount", "sh", "-ec", script, "sh"];
    const other = await startNode({ ...asRoot(docker()), userId: testerId, prefix });
    onTestFinished(() => dispose(other));
    const team = join(other.shared, "team");
    mkdirSync(team, { mode: 0o750 });
    chownSync(team, 0, 777);
    writeFileSync(join(team, "f"), "shared\n");
    const command = `cat ${team}/f; echo $USER; whoami; mkdir ~/.cache && echo made`;
    const { id } = await other.run(command, { driverOptions: { mounts: other.shared } });
    expect(other.read(id) + other.read(id, "blanket.stderr.log")).toBe("shared\nada\nada\nmade\n");
  });

  it(
    "/dev/shm follows the memory or shm_size, and limits are ones that the engine takes",
    smoke,
    async () => {
      const size = "df -m /dev/shm | awk 'NR == 2 { print $2 }'";
      const tasks = await Promise.all([
        own.run(size, { resources: { memory: "200MiB", cpus: availableParallelism() + 300 } }),
        own.run(size, { driverOptions: { shm_size: "100MiB" } }),
        own.run("dd if=/dev/zero of=/dev/shm/x bs=1M count=100 2>/dev/null; echo $?"),
        own.run("exit 0", { resources: { memory: "4MB" } }),
      ]);
      expect(tasks.slice(0, 3).map(({ id }) => own.read(id))).toEqual(["200\n", "100\n", "0\n"]);
      expect(tasks[3].reason ?? "").not.toContain("Minimum memory");
    },
  );

  it("peak memory is right, or absent if the page cache hides it", async () => {
    const hold = "dd if=/dev/zero of=/dev/null bs=100M count=1";
    const tasks = await Promise.all(
      [hold, `${hold}; dd if=/dev/zero of=big bs=1M count=150`].map((each) => own.run(each)),
    );
    expect(tasks.map(({ usage }) => Math.round(usage.memoryBytesPeak / 2 ** 20 / 10))).toEqual([
      10, 0,
    ]);
  });

  it(
    "pulls with the node's login, shows why it cannot, and passes on no proxy",
    smoke,
    async () => {
      const { run, image, startRegistry, environment } = docker();
      const registry = await startRegistry();
      const remote = `${registry}/team/tool:1`;
      const logIn = () => run("docker", "login", "-u", "ada", "-p", "hunter2", registry);
      await logIn();
      for (const words of [
        ["tag", image, remote],
        ["push", remote],
        ["rmi", remote],
        ["logout", registry],
      ])
        await run("docker", ...words);
      const cli = createCli(own.node.url);
      const refused = await cli.blanket("run", "--wait", "--image", remote, "--", "true");
      const cause = expect.stringContaining("no basic auth credentials");
      expect([refused.out + refused.err, await cli.output("ps")]).toEqual([cause, cause]);

      const proxies = { default: { httpProxy: "http://ada:hunter2@proxy.invalid" } };
      writeFileSync(join(environment["DOCKER_CONFIG"], "config.json"), JSON.stringify({ proxies }));
      await logIn();
      const { id, state } = await own.run("env | grep -ci '^http_proxy=.' || true", {
        image: remote,
      });
      expect([state, own.read(id)]).toEqual(["SUCCESS", "0\n"]);
      const doctor = await cli.blanket("doctor", "--driver", "docker", "--image", remote);
      expect(doctor).toMatchObject({ code: 0, out: expect.stringContaining("got TERM") });
    },
  );
});
