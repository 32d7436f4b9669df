import { join, normalize } from "node:path";
import { fileURLToPath } from "node:url";

import { defaultDataDirectory, type Places } from "../../config/places.ts";
import { readNames } from "../../config/read-setting.ts";
import type { NodeOptions } from "../../contract/config/config.ts";
import { limits } from "../../core/limits.ts";
import { idsIn } from "../../core/resources/gpu-mask.ts";
import { findGpuMask } from "../capacity/gpu-mask.ts";
import type { Layers } from "./layer.ts";

/** What the defaults depend on. */
export interface Machine extends Places {
  readonly hostName: string;
  readonly cpuCount: number;
}

type Environment = NodeOptions["environment"];

/** What a node does that was told nothing. */
export function defaultLayer(environment: Environment, machine: Machine): Layers["default"] {
  return {
    name: defaultName(machine.hostName),
    dataDirectory: normalize(defaultDataDirectory(environment, machine)),
    http: { host: "127.0.0.1", port: 8_773 },
    hookListen: undefined,
    join: { secret: undefined, addresses: [] },
    secret: undefined,
    listen: ["/ip4/0.0.0.0/tcp/8774", "/ip6/::/tcp/8774"],
    advertise: [],
    mdns: false,
    slots: Math.min(machine.cpuCount, limits.slotsMax),
    fencing: true,
    allowExec: true,
    fairShare: true,
    timeoutMsMax: undefined,
    tags: [],
    typeDirectories: [join(machine.currentDirectory, "task-types"), shippedTypes],
    storeModule: "level",
    hostNames: [],
    passEnvironment: [],
    gpuBusyMemoryBytes: limits.gpuBusyBytesDefault,
    hideGpus: false,
    gpusPerOwner: undefined,
    ...fromOtherVariables(environment),
    uploadBytesMax: limits.uploadBytesMax,
    logBytesMax: undefined,
    retention: {},
    resources: {},
    webUrl: "",
    channels: {},
    plugins: {},
    container: { mounts: [] },
    slurm: undefined,
    pbs: undefined,
    sge: undefined,
    allocations: {},
    insecure: false,
    localAccess: "owner",
    localGroup: undefined,
    taskUser: undefined,
    accounts: [],
    enforcement: "auto",
    cgroupDelegated: false,
    strictEnvironment: false,
    sleeps: false,
    wakeOnLan: false,
    acceptClusterTypes: true,
    applyDirectory: undefined,
    readOnly: false,
    requestsPerSecondMax: 1_000,
    tlsCertificate: undefined,
    tlsKey: undefined,
    stopTasks: false,
  };
}

function fromOtherVariables(environment: Environment) {
  const { CUDA_VISIBLE_DEVICES: inner, ROCR_VISIBLE_DEVICES: outer } =
    findGpuMask(environment).variables;
  const either = (name: string) => environment[name] || environment[name.toUpperCase()] || "";
  return {
    visibleGpus: idsIn(inner ?? outer),
    proxy: either("https_proxy") || either("http_proxy"),
    noProxy: readNames(either("no_proxy")),
  };
}

/** Beside `src` and `dist` alike. */
export const shippedTypes = fileURLToPath(new URL("../../../task-types", import.meta.url));

/** A host name may hold what a node's name may not; what is left still tells machines apart. */
function defaultName(hostName: string): string {
  const [first = ""] = hostName.split(".");
  const name = first
    .replaceAll(/[^A-Za-z0-9_-]/g, "-")
    .slice(0, 63)
    .replaceAll(/^[_-]+|[_-]+$/g, "");
  return name === "" ? "node" : name;
}
