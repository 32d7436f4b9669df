import type { ChildProcess } from "node:child_process";
import { chmodSync, mkdirSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";

import { eventually } from "../eventually.ts";
import { testTool } from "../test-tools.ts";
import {
  canRun,
  clientsOf,
  reservePorts,
  startServer,
  stopServer,
  systemDirectory,
} from "./box.ts";
import { packImage, type Podman } from "./podman.ts";

export const canRunDocker = (): boolean => canRun("busybox");

/** Debian's Docker engine, with its own socket and storage. Containers have no network. */
export interface Docker extends Podman {
  stopEngine(): Promise<void>;
  /** With `--live-restore`, containers outlive the engine. */
  startEngine(...flags: string[]): Promise<void>;
  /** Returns its address. It takes the user `ada` with the password `hunter2`. */
  startRegistry(): Promise<string>;
}

const htpasswd = "ada:$2b$04$NzeCOcUXQ5b7p5WL/HoL7.fiwN4mPVDZ0PxdZjP2UKEDfqFuagenm\n";

export async function startDocker(): Promise<Docker> {
  const [directory, tools] = [systemDirectory("docker"), await testTool("docker")];
  const at = (name: string): string => join(directory, name);
  const environment = {
    PATH: `${tools}/usr/bin:${tools}/usr/sbin:${process.env["PATH"]}`,
    DOCKER_HOST: `unix://${at("docker.sock")}`,
    DOCKER_CONFIG: at("client"),
  };
  const run = clientsOf(environment);
  for (const name of ["client", "upper", "work"]) mkdirSync(at(name));
  writeFileSync(at("daemon.json"), "{}");
  // The engine writes a key to /etc/docker, and containerd makes /opt/containerd.
  const hide = `mount -t overlay -o lowerdir=/etc,upperdir=${at("upper")},workdir=${at("work")} none /etc
    mount -t tmpfs none /opt; exec "$@"`;
  const paths = {
    "config-file": "daemon.json",
    "data-root": "data",
    "exec-root": "run",
    pidfile: "pid",
  };
  const dockerd = [
    ...Object.entries(paths).map(([flag, name]) => `--${flag}=${at(name)}`),
    `--host=${environment.DOCKER_HOST}`,
    "--iptables=false",
    "--bridge=none",
  ];
  // The namespace outlives each engine, because the next one needs the mounts of its containers.
  const holder = startServer(
    ["unshare", "--mount", "sh", "-ec", hide, "sh", "sleep", "infinity"],
    at("dockerd.log"),
  );
  const inside = ["nsenter", `--target=${holder.pid}`, "--mount"];
  await eventually(
    "the namespace is ready",
    async () => (await run("cat", `/proc/${holder.pid}/comm`)) === "sleep",
  );
  let engine: ChildProcess | undefined;
  let registry: ChildProcess | undefined;
  async function startEngine(...flags: string[]): Promise<void> {
    engine = startServer(
      [...inside, "dockerd", ...dockerd, ...flags],
      at("dockerd.log"),
      environment,
    );
    await eventually("the engine answers", () => run("docker", "version"), 60_000);
    chmodSync(at("docker.sock"), 0o666);
  }
  await Promise.all([startEngine(), packImage(directory)]);
  const image = "tiny:1";
  await run("docker", "import", "--change=ENV PATH=/bin", at("image.tar"), image);

  return {
    directory,
    environment,
    run,
    image,
    imageDirectory: at("image"),
    startEngine,
    stopEngine: async () => engine && stopServer(engine, "SIGTERM"),
    async startRegistry() {
      const addr = `127.0.0.1:${reservePorts()}`;
      writeFileSync(at("htpasswd"), htpasswd);
      const storage = { filesystem: { rootdirectory: at("registry") } };
      const auth = { htpasswd: { realm: "test", path: at("htpasswd") } };
      writeFileSync(
        at("registry.yml"),
        JSON.stringify({ version: 0.1, storage, http: { addr }, auth }),
      );
      registry = startServer(
        ["docker-registry", "serve", at("registry.yml")],
        at("registry.log"),
        environment,
      );
      await eventually("the registry answers", () => fetch(`http://${addr}/v2/`));
      return addr;
    },
    async stop() {
      for (const server of [engine, registry, holder])
        if (server) await stopServer(server, "SIGTERM");
      rmSync(directory, { recursive: true, force: true, maxRetries: 5 });
    },
  };
}
