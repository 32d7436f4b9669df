/** The container driver's decisions that the tests with real podman cannot reach. */

import { describe, expect, it } from "vitest";

import {
  apptainerRequest,
  type Container,
  engineRequest,
} from "../../../../src/adapters/driver-container/command-lines.ts";
import { readOptions } from "../../../../src/adapters/driver-container/options.ts";
import { outcomeOf, parseReport } from "../../../../src/adapters/driver-container/outcome.ts";
import type { ContainerRuntime } from "../../../../src/core/driver/container.ts";
import type { TaskId } from "../../../../src/core/ids.ts";
import { readResources } from "../../../../src/core/resources/parse-resources.ts";
import type { RunEnd } from "../../../../src/core/store/journal.ts";
import type { DriverRequest } from "../../../../src/ports/driver.ts";

const request: DriverRequest = {
  id: "t" as TaskId,
  attempt: 1,
  argv: ["sh", "-c", "true"],
  environment: { CUDA_VISIBLE_DEVICES: "2,5", LD_PRELOAD: "task.so", DOCKER_HOST: "task" },
  directory: '/da,"ta/t',
  timeoutMs: 0,
  killGraceMs: 0,
  input: { type: "t", options: {}, resources: { gpus: 2 }, inherited: [] },
};

function container(name: ContainerRuntime, image = "tiny"): Container {
  const environment = { DOCKER_HOST: "node", BLANKET_SECRET: "s", DOCKER_AUTH_CONFIG: "a" };
  const host = { nodeId: "n", directory: "/c", environment, allowedMounts: [] };
  return {
    host: { ...host, taskUser: undefined, enforcesLimits: true },
    runtime: { name, program: name },
    name: "c",
    options: readOptions({ image }),
    mounts: [{ source: request.directory, target: "/t", isReadOnly: false }],
    account: { user: "0:0", name: "root", groups: [] },
    shmBytesDefault: 2 ** 30,
    clientDirectory: "/c",
  };
}

describe("the client's command", () => {
  it("passes the reserved GPUs, numbered as the container sees them", () => {
    const podman = engineRequest(request, container("podman"));
    expect(podman.argv).toContain("--device=nvidia.com/gpu=5");
    expect(podman.environment["BLANKET_VALUE_0"]).toBe("0,1");
    expect(engineRequest(request, container("docker")).argv).toContain('--gpus="device=2,5"');
    expect(apptainerRequest(request, container("apptainer")).argv).toContain("--nv");
  });

  it("publishes a port only to the node itself, unless other ranks need it", () => {
    const input = { type: "t", options: {}, resources: {}, inherited: [], ports: [8888] };
    const flags = (more) =>
      engineRequest({ ...request, input: { ...input, ...more } }, container("docker")).argv;
    expect(flags({})).toContain("--publish=127.0.0.1:8888:8888");
    expect(flags({ isRank: true })).toContain("--publish=8888:8888");
  });

  it("passes the whole GPU for a share of it", () => {
    const resources = readResources({ gpus: 0.25 }, "task", expect.unreachable);
    const input = { type: "t", options: {}, resources, inherited: [] };
    const share = { ...request, input, environment: { CUDA_VISIBLE_DEVICES: "5" } };
    expect(engineRequest(share, container("docker")).argv).toContain('--gpus="device=5"');
  });

  it("is configured by the node alone, whose secrets stay out of the journal", () => {
    const { environment, control, argv } = engineRequest(request, container("docker"));
    const named = Object.entries(environment).filter(([name]) => !name.includes("_VALUE_"));
    expect(Object.fromEntries(named)).toEqual({ DOCKER_HOST: "node", DOCKER_AUTH_CONFIG: "a" });
    expect(control?.environment).toEqual({ DOCKER_HOST: "node" });
    expect(argv).toContain('--mount=type=bind,"source=/da,""ta/t",destination=/t');
  });

  it.each(["/", "dir:/etc", "oci-archive:/a.tar"])("refuses the host path %s as image", (image) => {
    expect(() => engineRequest(request, container("podman", image))).toThrow(image);
    expect(() => apptainerRequest(request, container("apptainer", image))).toThrow(image);
  });

  it.each([
    { image: "--privileged" },
    { user: "0,1" },
    { network: "container:other" },
    { mounts: ["/a,rw=true"] },
    { mounts: ["/a:/b:Z"] },
    { mounts: "a" },
    { privileged: "true" },
  ])("refuses %j", (options) => {
    expect(() => readOptions({ image: "tiny", ...options })).toThrow(/"/);
  });
});

describe("the outcome", () => {
  const limits = { memoryBytes: 2 ** 20, milliCpus: 500 };
  const conclude = (end: Partial<RunEnd>, ...lines: string[]) =>
    outcomeOf(
      { cause: "exited", at: 1, ...end },
      {
        runtime: "docker",
        limits,
        message: "",
        hasOomFile: false,
        report: parseReport(lines.join("\n")),
      },
    );
  const v2 = ["pids.current 1", "memory.max 1048576", "cpu.max 50000 100000", "started 1"];

  it("reads cgroup v2", () => {
    const counters = ["memory.peak 900", "memory.stat file 100", "cpu.stat usage_usec 7000"];
    expect(conclude({ exitCode: 0 }, ...v2, "exit 0", ...counters)).toEqual({
      cause: "exited",
      at: 1,
      exitCode: 0,
      usage: { cpuMs: 7, memoryBytesPeak: 800 },
    });
    const killed = conclude({ exitCode: 0 }, ...v2, "exit 0", "memory.events oom_kill 1");
    expect(killed).toMatchObject({ signal: "SIGKILL", reason: expect.stringContaining("memory") });
    expect(killed.breach).toMatch(/out-of-memory$/);
  });

  it.each(["timedout", "stopped"] as const)("names a kill for memory before it is %s", (cause) => {
    const end = conclude({ cause, isKilled: true }, ...v2, "memory.events oom_kill 2");
    expect(end).toMatchObject({
      cause,
      reason: expect.stringContaining("2 processes were killed"),
    });
  });

  it("has the CPU time without memory.peak, as before Linux 5.19", () => {
    const { usage } = conclude({ exitCode: 0 }, ...v2, "exit 0", "cpu.stat usage_usec 7000");
    expect(usage).toEqual({ cpuMs: 7, memoryBytesPeak: 0 });
  });

  it("is never a success that the container has not confirmed", () => {
    expect(conclude({ exitCode: 0 })).toMatchObject({ cause: "unstartable", exitCode: 125 });
    expect(conclude({ exitCode: 0 }, ...v2)).toMatchObject({ cause: "lost" });
    expect(conclude({ exitCode: 0 }, ...v2, "exit 4")).toMatchObject({ exitCode: 4 });
  });
});
