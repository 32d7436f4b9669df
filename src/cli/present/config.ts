import type { ConfigFile } from "../../contract/config/config-file.ts";
import type { ConfigView } from "../../contract/config/config.ts";
import { showPeerAddress } from "../../contract/config/peer-address.ts";
import { isBatchSystem, type BatchConfig } from "../../core/driver/batch.ts";
import { formatDuration } from "../../core/duration.ts";
import { fromResourcesView, resourcesText } from "../../core/resources/resources.ts";
import { foreverMs } from "../../core/spec/retention.ts";
import { renderTable, type Screen } from "./table.ts";

/** Maps each config file key to its setting. */
export const settingOfKey: Readonly<
  Record<keyof ConfigFile, Exclude<keyof ConfigView, "sources" | "configFile">>
> = {
  name: "name",
  data: "dataDirectory",
  http: "http",
  hook_listen: "hookListen",
  join: "join",
  secret_file: "secret",
  listen: "listen",
  advertise: "advertise",
  mdns: "mdns",
  slots: "slots",
  allow_exec: "allowExec",
  fair_share: "fairShare",
  timeout_max: "timeoutMsMax",
  fencing: "fencing",
  tags: "tags",
  types: "typeDirectories",
  store_module: "storeModule",
  host_names: "hostNames",
  pass_environment: "passEnvironment",
  visible_gpus: "visibleGpus",
  gpu_busy_memory: "gpuBusyMemoryBytes",
  hide_gpus: "hideGpus",
  gpus_per_owner: "gpusPerOwner",
  proxy: "proxy",
  no_proxy: "noProxy",
  web_url: "webUrl",
  upload_bytes_max: "uploadBytesMax",
  log_bytes_max: "logBytesMax",
  retention: "retention",
  resources: "resources",
  channels: "channels",
  container: "container",
  slurm: "slurm",
  pbs: "pbs",
  sge: "sge",
  plugins: "plugins",
  allocations: "allocations",
  insecure: "insecure",
  local_access: "localAccess",
  local_group: "localGroup",
  task_user: "taskUser",
  accounts: "accounts",
  enforcement: "enforcement",
  cgroup_delegated: "cgroupDelegated",
  strict_environment: "strictEnvironment",
  sleeps: "sleeps",
  wake_on_lan: "wakeOnLan",
  accept_cluster_types: "acceptClusterTypes",
  apply: "applyDirectory",
  read_only: "readOnly",
  requests_per_second_max: "requestsPerSecondMax",
  tls_cert: "tlsCertificate",
  tls_key: "tlsKey",
  stop_tasks: "stopTasks",
};

/** One row per key, with its source and its effective value. */
export function renderConfig(config: ConfigView, screen: Screen): string {
  const rows = Object.entries(settingOfKey).map(([key, setting]) => {
    const source = config.sources[setting] ?? "default";
    const from = source === "file" ? (config.configFile ?? source) : source;
    return [key, from, valueText(config, setting) || "-"];
  });
  return renderTable(["KEY", "FROM", "VALUE"], rows, screen);
}

export function valueText(
  config: ConfigView,
  setting: (typeof settingOfKey)[keyof ConfigFile],
): string {
  if (setting === "http" || setting === "hookListen") return addressText(config[setting]);
  if (setting === "slots" && config.slotsMin !== undefined)
    return `auto:${config.slotsMin}-${config.slots}`;
  if (isBatchSystem(setting)) return batchText(config[setting]);
  if (setting === "timeoutMsMax") return durationText(config.timeoutMsMax);
  if (setting === "logBytesMax") return logLimitText(config.logBytesMax);
  if (setting === "visibleGpus") return gpusText(config.visibleGpus);
  if (setting === "container") return containerText(config.container);
  if (setting === "allocations") return Object.keys(config.allocations).join(", ");
  if (setting === "retention") return retentionText(config.retention);
  if (setting === "resources") return resourcesText(fromResourcesView({ ...config.resources }));
  if (setting === "channels" || setting === "plugins") {
    return Object.entries(config[setting])
      .map(([name, kind]) => `${name} (${kind})`)
      .join(", ");
  }
  return [config[setting]].flat().join(", ");
}

function durationText(ms: number | undefined): string {
  return ms === undefined ? "-" : formatDuration(ms);
}

function logLimitText(bytes: number | undefined): string {
  return bytes ? String(bytes) : "a tenth of the free disk space";
}

function gpusText(gpus: ConfigView["visibleGpus"]): string {
  return gpus === undefined ? "all" : gpus.join(", ") || "none";
}

function addressText(address: ConfigView["hookListen"]): string {
  return address === undefined ? "-" : showPeerAddress(address);
}

function containerText({ runtime, mounts }: ConfigView["container"]): string {
  return [runtime ?? [], ...mounts].flat().join(", ") || "-";
}

function batchText(config: BatchConfig | undefined): string {
  if (config === undefined) return "-";
  const { jobsMax, pollIntervalMs, queue, account, options } = config;
  const pace = [`max_jobs ${jobsMax}`, `poll_interval ${formatDuration(pollIntervalMs)}`];
  return [...pace, queue, account, options.join(" ")].filter(Boolean).join(", ");
}

function periodText(ms: number | undefined): string | undefined {
  if (ms === foreverMs) return "forever";
  return ms === undefined ? undefined : formatDuration(ms);
}

function retentionText({
  successMs,
  errorMs,
  keep,
  copies,
  bytesMax,
}: ConfigView["retention"]): string {
  return Object.entries({
    success: periodText(successMs),
    error: periodText(errorMs),
    keep,
    copies,
    max_bytes: bytesMax,
  })
    .flatMap(([key, value]) => (value === undefined ? [] : [`${key} ${value}`]))
    .join(", ");
}
