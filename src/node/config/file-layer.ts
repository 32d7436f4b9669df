import { readFileSync } from "node:fs";

import type { ConfigText } from "../../config/read-config-file.ts";
import {
  readAccountName,
  readAddress,
  readEnforcement,
  readGpuMemory,
  readGpus,
  readLocalAccess,
  readName,
  readPath,
  readProxy,
  readWebUrl,
  readSlots,
  readStoreModule,
  readTags,
  readTimeoutMax,
  readAccounts,
} from "../../config/read-setting.ts";
import { parseAllocations } from "../../contract/config/allocations.ts";
import { readBatchConfig } from "../../contract/config/batch.ts";
import { parseChannels } from "../../contract/config/channels.ts";
import { parseConfigFile, type ConfigFile } from "../../contract/config/config-file.ts";
import { parsePlugins } from "../../contract/config/plugins.ts";
import { slippedKeys } from "../../contract/config/slipped-keys.ts";
import { readRetention } from "../../contract/schema/retention.ts";
import { locateKeys, placeProblem, type KeyPlaces } from "../../contract/text/locate-keys.ts";
import { BlanketError } from "../../core/errors.ts";
import { readResources } from "../../core/resources/parse-resources.ts";
import { toResourcesView } from "../../core/resources/resources.ts";
import { placedProblem } from "../../core/task-type/task-type.ts";
import { given, present, type Layer, type Settings } from "./layer.ts";
import { readDataPath, type Note } from "./read-data-path.ts";
import { readJoin, readSecretFile } from "./read-join.ts";
import { readAdvertised, readListenAddresses } from "./read-peer-address.ts";

/** A top-level key in a table that takes any name, such as `[resources]`, gets only a warning. */
export function fileLayer(file: ConfigText, note: Note): Layer {
  const places = locateKeys(file.text);
  const slipped = slippedKeys(file.values, places);
  try {
    const layer = readLayer(file, places, note);
    for (const problem of slipped) note(placedProblem(file.path, placeProblem(problem, places)));
    return layer;
  } catch (error) {
    const refused = error instanceof BlanketError ? error.details["key"] : undefined;
    const cause = slipped.find(({ key }) => key === refused);
    if (cause === undefined) throw error;
    return refusalIn(file.path, places)(cause.key, cause.message);
  }
}

/** Paths are relative to the file, so that they do not depend on where the node is started. */
function readLayer({ path, directory, values }: ConfigText, places: KeyPlaces, note: Note): Layer {
  const file = parseConfigFile(path, values, places);
  const named = (key: keyof ConfigFile): string => {
    const line = places.get(key)?.line;
    return `${key} in ${path}${line === undefined ? "" : `:${line}`}`;
  };
  const pathAt = (key: "apply" | "secret_file" | "tls_cert" | "tls_key") =>
    given(file[key], (value) => readPath(value, named(key), directory));
  return present({
    name: given(file.name, (value) => readName(value, named("name"))),
    dataDirectory: given(file.data, (value) => readDataPath(value, named("data"), directory, note)),
    http: given(file.http, (value) => readAddress(value, named("http"))),
    hookListen: given(file.hook_listen, (value) => readAddress(value, named("hook_listen"))),
    join: given(file.join, (words) => readJoin(words, named("join"), directory)),
    secret: given(pathAt("secret_file"), (value) => readSecretFile(value, named("secret_file"))),
    listen: given(file.listen, (texts) => readListenAddresses(texts, named("listen"))),
    advertise: given(file.advertise, (texts) => readAdvertised(texts, named("advertise"))),
    slots: given(file.slots, (value) => readSlots(String(value), named("slots"))),
    timeoutMsMax: given(file.timeout_max, (value) =>
      readTimeoutMax(String(value), named("timeout_max")),
    ),
    tags: given(file.tags, (tags) => readTags(tags, named("tags"))),
    typeDirectories: file.types?.map((value) => readPath(value, named("types"), directory)),
    storeModule: given(file.store_module, (name) =>
      readStoreModule(name, named("store_module"), directory),
    ),
    hostNames: file.host_names,
    passEnvironment: file.pass_environment,
    ...gpuSettings(file, named),
    proxy: given(file.proxy, (url) => readProxy(url, named("proxy"))),
    noProxy: file.no_proxy,
    webUrl: given(file.web_url, (url) => readWebUrl(url, named("web_url"))),
    uploadBytesMax: file.upload_bytes_max,
    logBytesMax: file.log_bytes_max,
    retention: given(file.retention, (table) => readRetentionTable(table, path, places)),
    resources: given(file.resources, (table) => readCapacity(table, refusalIn(path, places))),
    channels: given(file.channels, (tables) => readChannels(tables, { path, directory }, places)),
    container: given(file.container, ({ mounts = [], ...rest }) => ({
      ...rest,
      mounts: mounts.map((value) => readPath(value, named("container"), directory)),
    })),
    slurm: given(file.slurm, (table) => readBatchConfig("slurm", table, refusalIn(path, places))),
    pbs: given(file.pbs, (table) => readBatchConfig("pbs", table, refusalIn(path, places))),
    sge: given(file.sge, (table) => readBatchConfig("sge", table, refusalIn(path, places))),
    plugins: given(file.plugins, (all) => parsePlugins(all, directory, refusalIn(path, places))),
    allocations: given(file.allocations, (all) =>
      parseAllocations(all, readTags, refusalIn(path, places)),
    ),
    localAccess: given(file.local_access, (mode) => readLocalAccess(mode, named("local_access"))),
    localGroup: given(file.local_group, (name) => readAccountName(name, named("local_group"))),
    taskUser: given(file.task_user, (name) => readAccountName(name, named("task_user"))),
    accounts: given(file.accounts, (entries) => readAccounts(entries, named("accounts"))),
    enforcement: given(file.enforcement, (mode) => readEnforcement(mode, named("enforcement"))),
    applyDirectory: pathAt("apply"),
    requestsPerSecondMax: file.requests_per_second_max,
    tlsCertificate: pathAt("tls_cert"),
    tlsKey: pathAt("tls_key"),
    ...switches(file),
  });
}

function switches(file: ConfigFile) {
  return {
    mdns: file.mdns,
    fencing: file.fencing,
    allowExec: file.allow_exec,
    fairShare: file.fair_share,
    insecure: file.insecure,
    cgroupDelegated: file.cgroup_delegated,
    strictEnvironment: file.strict_environment,
    sleeps: file.sleeps,
    wakeOnLan: file.wake_on_lan,
    acceptClusterTypes: file.accept_cluster_types,
    readOnly: file.read_only,
    stopTasks: file.stop_tasks,
  };
}

function gpuSettings(file: ConfigFile, named: (key: keyof ConfigFile) => string) {
  return {
    visibleGpus: given(file.visible_gpus, (ids) => readGpus(ids.join(","), named("visible_gpus"))),
    gpuBusyMemoryBytes: given(file.gpu_busy_memory, (bytes) =>
      readGpuMemory(String(bytes), named("gpu_busy_memory")),
    ),
    hideGpus: file.hide_gpus,
    gpusPerOwner: file.gpus_per_owner,
  };
}

function readCapacity(
  table: NonNullable<ConfigFile["resources"]>,
  refuse: ReturnType<typeof refusalIn>,
): Settings["resources"] {
  // In this table, any name would be read as a count.
  for (const key of ["gpu_busy_memory", "hide_gpus", "gpus_per_owner", "timeout_max"]) {
    if (key in table)
      refuse(`resources.${key}`, `${key} is not a resource; move it above the first table.`);
  }
  return toResourcesView(readResources(table, "node", refuse));
}

function readRetentionTable(
  table: NonNullable<ConfigFile["retention"]>,
  path: string,
  places: KeyPlaces,
): Settings["retention"] {
  const rule = readRetention(table, refusalIn(path, places));
  const { archive_max_bytes: archiveBytesMax } = table;
  return archiveBytesMax === undefined ? rule : { ...rule, archiveBytesMax };
}

function readChannels(
  tables: NonNullable<ConfigFile["channels"]>,
  { path, directory }: Pick<ConfigText, "path" | "directory">,
  places: KeyPlaces,
): Settings["channels"] {
  const refuse = refusalIn(path, places);
  return parseChannels(tables, {
    refuse,
    readFile(key, name) {
      const file = readPath(name, `${key} in ${path}`, directory);
      try {
        return readFileSync(file, "utf8");
      } catch (error) {
        return refuse(
          key,
          `${key}: cannot read ${file} (${(error as NodeJS.ErrnoException).code}).`,
        );
      }
    },
  });
}

function refusalIn(path: string, places: KeyPlaces): (key: string, message: string) => never {
  return (key, message) => {
    const sentence = placedProblem(path, placeProblem({ key, message }, places));
    throw new BlanketError("CONFIG_INVALID", sentence, { file: path, key });
  };
}
