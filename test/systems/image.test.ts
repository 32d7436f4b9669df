/**
 * Goal: the Containerfile and compose.yaml work as docs/install.md says.
 * Method: real podman and podman-compose. The base image has BusyBox and this machine's glibc,
 * bash and catatonit, so the Containerfile's call of apt-get does not run.
 */
import { randomBytes } from "node:crypto";
import { cpSync, mkdirSync, readFileSync, realpathSync, writeFileSync } from "node:fs";
import { join } from "node:path";

import { beforeAll, describe, expect, it } from "vitest";

import { eventually } from "../support/eventually.ts";
import { checkout } from "../support/fault-tree.ts";
import { findProgram } from "../support/find-program.ts";
import { libraryPlace } from "../support/library-place.ts";
import { skipUnless } from "../support/needs.ts";
import { buildArchive } from "../support/release.ts";
import { canRun, useSystem } from "../support/systems/box.ts";
import { canRunPodman, startPodman } from "../support/systems/podman.ts";

const slowMs = 600_000;

describe("the image", { timeout: slowMs }, () => {
  skipUnless(canRunPodman(), "needs the box and podman");
  const system = useSystem(startPodman);
  const podman = (...args: string[]) => system().run("podman", ...args);
  const project = () => join(system().directory, "demo");
  const isHealthy = (name: string) => podman("healthcheck", "run", name).then(() => true);

  async function importBase(): Promise<void> {
    const { run, imageDirectory } = system();
    const programs = ["bash", "catatonit"].map((name) => findProgram(name) ?? name);
    const libraries = (await run("ldd", process.execPath, programs[0] ?? "")).match(
      /\/\S+(?= \()/g,
    );
    for (const path of programs) cpSync(realpathSync(path), join(imageDirectory, path));
    for (const path of libraries ?? [])
      cpSync(realpathSync(path), join(imageDirectory, libraryPlace(path)));
    mkdirSync(join(imageDirectory, "etc"));
    await run("tar", "-C", imageDirectory, "-cf", `${imageDirectory}.tar`, ".");
    await podman("import", "--change=ENV=PATH=/usr/bin:/bin", `${imageDirectory}.tar`, "base");
  }

  beforeAll(async () => {
    await importBase();
    await buildArchive(join(project(), "release"));
    for (const name of ["Containerfile", ".dockerignore", "compose.yaml"]) {
      cpSync(join(checkout, name), join(project(), name));
    }
    const base = ["--build-arg=BASE=localhost/base", "--pull=never", "--network=host"];
    await podman("build", "--format=docker", ...base, "-t", "blanket", project());
  }, slowMs);

  it("has an init process and a health check, and does not run as root", async () => {
    await podman("run", "-d", "--name=one", "--read-only", "localhost/blanket");
    await eventually("it is healthy", () => isHealthy("one"), 120_000);
    const task = "id -un; cat /proc/1/comm";
    const printed = await podman("exec", "one", "blanket", "run", "--follow", "--", task);
    expect(printed.split("\n")).toEqual(["blanket", "catatonit"]);
    const askAs = (user: string) => podman("exec", `--user=${user}`, "one", "blanket", "whoami");
    expect(await askAs("0")).toContain("admin");
    await expect(askAs("1234")).rejects.toMatchObject({ code: 5 });
    await podman("stop", "--time=60", "one");
    expect(await podman("inspect", "--format={{.State.ExitCode}}", "one")).toBe("0");
  });

  it("is unhealthy without a node", async () => {
    await podman("run", "-d", "--name=idle", "--entrypoint=sleep", "localhost/blanket", "600");
    await expect(isHealthy("idle")).rejects.toMatchObject({ code: 1 });
  });

  it("forms one cluster of three with Compose", async () => {
    skipUnless(canRun("podman-compose", "iptables"), "needs podman-compose and iptables");
    const settings = system().environment["CONTAINERS_CONF"] ?? "";
    writeFileSync(settings, readFileSync(settings, "utf8").replace('"none"', '"bridge"'));
    const compose = (...args: string[]) =>
      system().run("env", "-C", project(), "podman-compose", ...args);
    writeFileSync(join(project(), ".env"), `BLANKET_SECRET=${randomBytes(32).toString("hex")}\n`);
    await compose("up", "-d");
    const names = ["rabbit", "otter", "badger"];
    for (const name of names) {
      await eventually(`${name} is healthy`, () => isHealthy(`demo_${name}_1`), 120_000);
    }
    for (const name of names) {
      const task = ["-t", `node:${name}`, "--follow", "--", "hostname"];
      expect(await compose("exec", "-T", "rabbit", "blanket", "run", ...task)).toContain(name);
    }
    await compose("down");
  });
});
