import { availableParallelism, homedir, hostname } from "node:os";

import { findConfigFile } from "../../config/find-config-file.ts";
import {
  readAccountName,
  readAddress,
  readEnforcement,
  readGpuCount,
  readGpuMemory,
  readGpus,
  readLocalAccess,
  readLogBytes,
  readName,
  readNames,
  readPath,
  readProxy,
  readWebUrl,
  readRate,
  readSize,
  readSlots,
  readStoreModule,
  readSwitch,
  readTags,
  readTimeoutMax,
  readAccounts,
} from "../../config/read-setting.ts";
import type { NodeConfig, NodeFlags, NodeOptions } from "../../contract/config/config.ts";
import { BlanketError } from "../../core/errors.ts";
import { defaultLayer, type Machine } from "./default-layer.ts";
import { fileLayer } from "./file-layer.ts";
import { given, mergeLayers, present, type Layer } from "./layer.ts";
import { readDataPath, type Note } from "./read-data-path.ts";
import { readJoin, readSecret, readSecretFile } from "./read-join.ts";
import { readAdvertised, readListenAddresses } from "./read-peer-address.ts";

type Environment = NodeOptions["environment"];

/**
 * Merges the configuration. Precedence: flags, environment, file, defaults.
 *
 * @throws CONFIG_INVALID
 */
export function resolveConfig(
  { flags, environment }: NodeOptions,
  machine: Machine = readMachine(),
): NodeConfig {
  const here = machine.currentDirectory;
  const notes: string[] = [];
  const note: Note = (sentence) => void notes.push(sentence);
  const file = findConfigFile({ flags, environment }, machine, note);
  const settings = mergeLayers({
    flag: flagLayer(flags, here, note),
    environment: environmentLayer(environment, here, note),
    file: file === undefined ? {} : fileLayer(file, note),
    default: defaultLayer(environment, machine),
  });
  // An installed unit may set the variable, which is easy to overlook.
  if (settings.sources["localAccess"] === "environment" && file?.values["local_access"]) {
    note(`local_access in ${file.path} is ignored, because BLANKET_LOCAL_ACCESS is set`);
  }
  const config: NodeConfig = {
    ...settings,
    sleeps: sleepsOf(settings),
    configFile: file?.path,
    notes: [...notes, ...(file?.notes ?? [])],
  };
  if ((config.tlsCertificate === undefined) === (config.tlsKey === undefined)) return config;
  throw new BlanketError(
    "CONFIG_INVALID",
    "TLS needs both a certificate and a key; pass both --tls-cert and --tls-key, or neither.",
  );
}

/** A machine that is woken is one that sleeps. */
function sleepsOf(settings: Pick<NodeConfig, "sleeps" | "wakeOnLan" | "sources">): boolean {
  const { sleeps, wakeOnLan, sources } = settings;
  if (sleeps || !wakeOnLan || sources["sleeps"] === "default") return sleeps || wakeOnLan;
  throw new BlanketError(
    "CONFIG_INVALID",
    "wake_on_lan is for a machine that sleeps, but sleeps is false; remove one of the two.",
  );
}

function readMachine(): Machine {
  return {
    hostName: hostname(),
    cpuCount: availableParallelism(),
    homeDirectory: homedir(),
    currentDirectory: process.cwd(),
    systemDirectory: "/etc",
    userId: process.getuid?.(),
  };
}

function flagLayer(flags: NodeFlags, here: string, note: Note): Layer {
  return present({
    name: given(flags.name, (text) => readName(text, "--name")),
    dataDirectory: given(flags.data, (path) => readDataPath(path, "--data", here, note)),
    http: given(flags.http, (text) => readAddress(text, "--http")),
    join: given(flags.join, (words) => readJoin(words.flatMap(itemsOf), "--join", here)),
    secret: given(flags.secretFile, (path) =>
      readSecretFile(readPath(path, "--secret-file", here), "--secret-file"),
    ),
    listen: given(flags.listen, (texts) => readListenAddresses(texts.flatMap(itemsOf), "--listen")),
    advertise: given(flags.advertise, (texts) =>
      readAdvertised(texts.flatMap(itemsOf), "--advertise"),
    ),
    mdns: flags.mdns,
    slots: given(flags.slots, (text) => readSlots(text, "--slots")),
    tags: given(flags.tags, (text) => readTags(text, "--tags")),
    typeDirectories: given(flags.types, (paths) =>
      paths.map((path) => readPath(path, "--types", here)),
    ),
    applyDirectory: given(flags.apply, (path) => readPath(path, "--apply", here)),
    insecure: flags.insecure,
    readOnly: flags.readOnly,
    tlsCertificate: given(flags.tlsCert, (path) => readPath(path, "--tls-cert", here)),
    tlsKey: given(flags.tlsKey, (path) => readPath(path, "--tls-key", here)),
    sleeps: flags.sleeps,
    wakeOnLan: flags.wakeOnLan,
    stopTasks: flags.stopTasks,
  });
}

/** Splits one value of a repeatable flag at commas, unless it names a file. */
function itemsOf(text: string): readonly string[] {
  return text.includes(",") && !text.startsWith("@") ? readNames(text) : [text];
}

/** An empty variable counts as unset. */
function environmentLayer(environment: Environment, here: string, note: Note): Layer {
  const read = <T>(name: string, reader: (text: string, named: string) => T) =>
    given(environment[name] === "" ? undefined : environment[name], (text) => reader(text, name));
  return present({
    name: read("BLANKET_NAME", readName),
    dataDirectory: read("BLANKET_DATA", (text, named) => readDataPath(text, named, here, note)),
    http: read("BLANKET_HTTP", readAddress),
    hookListen: read("BLANKET_HOOK_LISTEN", readAddress),
    join: read("BLANKET_JOIN", (text, named) => readJoin(readNames(text), named, here)),
    secret:
      read("BLANKET_SECRET", readSecret) ??
      read("BLANKET_SECRET_FILE", (path, named) =>
        readSecretFile(readPath(path, named, here), named),
      ),
    listen: read("BLANKET_LISTEN", (text, named) => readListenAddresses(readNames(text), named)),
    advertise: read("BLANKET_ADVERTISE", (text, named) => readAdvertised(readNames(text), named)),
    mdns: read("BLANKET_MDNS", readSwitch),
    slots: read("BLANKET_SLOTS", readSlots),
    allowExec: read("BLANKET_ALLOW_EXEC", readSwitch),
    fairShare: read("BLANKET_FAIR_SHARE", readSwitch),
    timeoutMsMax: read("BLANKET_TIMEOUT_MAX", readTimeoutMax),
    fencing: read("BLANKET_FENCING", readSwitch),
    tags: read("BLANKET_TAGS", readTags),
    typeDirectories: read("BLANKET_TYPES", (text, named) =>
      text
        .split(":")
        .filter((path) => path !== "")
        .map((path) => readPath(path, named, here)),
    ),
    storeModule: read("BLANKET_STORE_MODULE", (text, named) => readStoreModule(text, named, here)),
    hostNames: read("BLANKET_HOST_NAMES", readNames),
    passEnvironment: read("BLANKET_PASS_ENVIRONMENT", readNames),
    visibleGpus: read("BLANKET_VISIBLE_GPUS", readGpus),
    gpuBusyMemoryBytes: read("BLANKET_GPU_BUSY_MEMORY", readGpuMemory),
    hideGpus: read("BLANKET_HIDE_GPUS", readSwitch),
    gpusPerOwner: read("BLANKET_GPUS_PER_OWNER", readGpuCount),
    proxy: read("BLANKET_PROXY", readProxy),
    noProxy: read("BLANKET_NO_PROXY", readNames),
    webUrl: read("BLANKET_WEB_URL", readWebUrl),
    uploadBytesMax: read("BLANKET_UPLOAD_BYTES_MAX", readSize),
    logBytesMax: read("BLANKET_LOG_BYTES_MAX", readLogBytes),
    insecure: read("BLANKET_INSECURE", readSwitch),
    localAccess: read("BLANKET_LOCAL_ACCESS", readLocalAccess),
    localGroup: read("BLANKET_LOCAL_GROUP", readAccountName),
    taskUser: read("BLANKET_TASK_USER", readAccountName),
    accounts: read("BLANKET_ACCOUNTS", (text, named) => readAccounts(readNames(text), named)),
    enforcement: read("BLANKET_ENFORCEMENT", readEnforcement),
    cgroupDelegated: read("BLANKET_CGROUP_DELEGATED", readSwitch),
    strictEnvironment: read("BLANKET_STRICT_ENVIRONMENT", readSwitch),
    sleeps: read("BLANKET_SLEEPS", readSwitch),
    wakeOnLan: read("BLANKET_WAKE_ON_LAN", readSwitch),
    acceptClusterTypes: read("BLANKET_ACCEPT_CLUSTER_TYPES", readSwitch),
    applyDirectory: read("BLANKET_APPLY", (path, named) => readPath(path, named, here)),
    readOnly: read("BLANKET_READ_ONLY", readSwitch),
    requestsPerSecondMax: read("BLANKET_REQUESTS_PER_SECOND_MAX", readRate),
    tlsCertificate: read("BLANKET_TLS_CERT", (path, named) => readPath(path, named, here)),
    tlsKey: read("BLANKET_TLS_KEY", (path, named) => readPath(path, named, here)),
    stopTasks: read("BLANKET_STOP_TASKS", readSwitch),
  });
}
