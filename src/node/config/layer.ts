import type { SlotsSetting } from "../../config/read-setting.ts";
import type { NodeConfig } from "../../contract/config/config.ts";

/** The values of a configuration. */
export type Settings = Omit<NodeConfig, "sources" | "configFile" | "notes">;

/** What one source says: absent keys are left to the next one. */
export type Layer = Partial<Given>;

/** One key, `slots`, sets both ends of the range. */
type Given = Omit<Settings, "slots" | "slotsMin"> & { readonly slots: SlotsSetting };

/** Where a value can come from, the strongest first. */
export interface Layers {
  readonly flag: Layer;
  readonly environment: Layer;
  readonly file: Layer;
  /** Says everything. */
  readonly default: Omit<Settings, "slotsMin">;
}

type Source = NodeConfig["sources"][string];

/**
 * Flags over environment over file over defaults, key by key. Only the directories of task types
 * add up: the default ones are looked into after those that were named.
 */
export function mergeLayers(layers: Layers): Settings & Pick<NodeConfig, "sources"> {
  const sources: Record<string, Source> = {};

  const defaults: Given = layers.default;

  function pick<K extends keyof Given>(key: K): Given[K] {
    for (const source of ["flag", "environment", "file"] as const) {
      const value = layers[source][key];
      if (value === undefined) continue;
      sources[key] = source;
      return value;
    }
    sources[key] = "default";
    return defaults[key];
  }

  return { ...pickSettings(pick, layers), sources };
}

function pickSettings(pick: <K extends keyof Given>(key: K) => Given[K], layers: Layers): Settings {
  return {
    name: pick("name"),
    dataDirectory: pick("dataDirectory"),
    http: pick("http"),
    hookListen: pick("hookListen"),
    join: pick("join"),
    secret: pick("secret"),
    listen: pick("listen"),
    advertise: pick("advertise"),
    mdns: pick("mdns"),
    ...slotRange(pick("slots"), layers.default.slots),
    allowExec: pick("allowExec"),
    fairShare: pick("fairShare"),
    timeoutMsMax: pick("timeoutMsMax"),
    fencing: pick("fencing"),
    tags: pick("tags"),
    typeDirectories: [...new Set([...pick("typeDirectories"), ...layers.default.typeDirectories])],
    storeModule: pick("storeModule"),
    hostNames: pick("hostNames"),
    passEnvironment: pick("passEnvironment"),
    visibleGpus: pick("visibleGpus"),
    gpuBusyMemoryBytes: pick("gpuBusyMemoryBytes"),
    hideGpus: pick("hideGpus"),
    gpusPerOwner: pick("gpusPerOwner"),
    proxy: pick("proxy"),
    noProxy: pick("noProxy"),
    webUrl: pick("webUrl"),
    uploadBytesMax: pick("uploadBytesMax"),
    logBytesMax: pick("logBytesMax"),
    retention: pick("retention"),
    resources: pick("resources"),
    channels: pick("channels"),
    container: pick("container"),
    slurm: pick("slurm"),
    pbs: pick("pbs"),
    sge: pick("sge"),
    plugins: pick("plugins"),
    allocations: pick("allocations"),
    insecure: pick("insecure"),
    localAccess: pick("localAccess"),
    localGroup: pick("localGroup"),
    taskUser: pick("taskUser"),
    accounts: pick("accounts"),
    enforcement: pick("enforcement"),
    cgroupDelegated: pick("cgroupDelegated"),
    strictEnvironment: pick("strictEnvironment"),
    sleeps: pick("sleeps"),
    wakeOnLan: pick("wakeOnLan"),
    acceptClusterTypes: pick("acceptClusterTypes"),
    applyDirectory: pick("applyDirectory"),
    readOnly: pick("readOnly"),
    requestsPerSecondMax: pick("requestsPerSecondMax"),
    tlsCertificate: pick("tlsCertificate"),
    tlsKey: pick("tlsKey"),
    stopTasks: pick("stopTasks"),
  };
}

function slotRange(slots: SlotsSetting, cpus: number): Pick<Settings, "slots" | "slotsMin"> {
  if (typeof slots === "number") return { slots, slotsMin: undefined };
  return { slots: slots.max ?? cpus, slotsMin: slots.min };
}

/** What `read` makes of a value that was given. */
export function given<G, T>(value: G | undefined, read: (value: G) => T): T | undefined {
  return value === undefined ? undefined : read(value);
}

/** Without the members that are undefined. */
export function present(layer: {
  readonly [K in keyof Given]?: Given[K] | undefined;
}): Layer {
  return Object.fromEntries(Object.entries(layer).filter(([, value]) => value !== undefined));
}
