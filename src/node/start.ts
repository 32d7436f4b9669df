import { existsSync } from "node:fs";
import { readFile } from "node:fs/promises";
import { join } from "node:path";

import { createNodeCipher } from "../adapters/cipher-node/cipher-node.ts";
import { createSystemClock } from "../adapters/clock-system/clock-system.ts";
import { createCourier } from "../adapters/courier-nodemailer/courier-nodemailer.ts";
import { createDiskDataStore } from "../adapters/files-disk/data/data-store.ts";
import { createDiskFiles } from "../adapters/files-disk/files-disk.ts";
import { createShellDirectories } from "../adapters/files-disk/shell-directories.ts";
import { assertCanListen } from "../adapters/http-fastify/bind.ts";
import { createHttpServer } from "../adapters/http-fastify/http-fastify.ts";
import type { LocalPolicy } from "../adapters/http-fastify/local/local-callers.ts";
import { createPinoLog } from "../adapters/log-pino/log-pino.ts";
import { createPrometheusMetrics } from "../adapters/metrics-prometheus/metrics-prometheus.ts";
import { createLibp2pNetwork } from "../adapters/network-libp2p/network-libp2p.ts";
import { createLinuxPower } from "../adapters/power-linux/power-linux.ts";
import { createSystemRandom } from "../adapters/random-system/random-system.ts";
import { createProcSockets } from "../adapters/sockets-proc/sockets-proc.ts";
import { createTomlTypes, type TomlTypesDeps } from "../adapters/types-toml/types-toml.ts";
import { timetable } from "../calendar/calendar.ts";
import { proxyFor } from "../client/proxy.ts";
import { trustMachineCas } from "../config/trusted-cas.ts";
import { shippedWeb, webDirectory } from "../config/web-files.ts";
import { withKeyring, type KeptCluster } from "../contract/config/cluster.ts";
import type { NodeConfig, NodeOptions, RunningNode } from "../contract/config/config.ts";
import { peerAddressOf } from "../contract/config/peer-address.ts";
import { knownSecrets } from "../core/access/keyring.ts";
import { supportedFeatures } from "../core/features.ts";
import type { NodeId } from "../core/ids.ts";
import { commit, version } from "../core/version.ts";
import { checkStoredIsolation } from "../engine/access/isolation.ts";
import type { EnginePorts } from "../engine/base/ports.ts";
import { createEngine, type Engine } from "../engine/engine.ts";
import type { VersionInfo } from "../ports/control/status.ts";
import type { Types } from "../ports/types.ts";
import { startApplying, unappliedOf } from "./apply-directory.ts";
import { baseEnvironment } from "./base-environment.ts";
import { detectTags } from "./capabilities.ts";
import { detectCapacity } from "./capacity/capacity.ts";
import { openGpus } from "./capacity/gpus.ts";
import { type ClusterHome, createKeyringFile } from "./cluster-file.ts";
import { claimCluster, joinToken } from "./cluster.ts";
import { shippedTypes } from "./config/default-layer.ts";
import { engineSettings } from "./config/engine-settings.ts";
import { nodeEnvironment } from "./config/node-environment.ts";
import { resolveConfig } from "./config/resolve-config.ts";
import { shownConfig } from "./config/shown-config.ts";
import { closeNodeEntries, closeTaskEntries } from "./data-directory.ts";
import { enterDataDirectory, owningMachine } from "./data-owner.ts";
import { openDrivers } from "./drivers.ts";
import { withFullDisk } from "./full-disk.ts";
import { probeHost } from "./host.ts";
import { claimIdentity, readFormerId } from "./identity.ts";
import { keepAlive } from "./keep-alive.ts";
import { assertHasTaskUser, restartingWhen, withoutStarts } from "./local/absent-task-user.ts";
import { createListedAccounts } from "./local/listed-accounts.ts";
import { openLocalPolicy } from "./local/local-policy.ts";
import { findLocalUsers, type LocalUsers } from "./local/local-users.ts";
import { createLogins } from "./local/logins.ts";
import { findMachineRisks } from "./local/machine-risks.ts";
import { admitTaskUser, checkTaskUser, assertNoForeignLinks } from "./local/task-user.ts";
import { createLoadProbe } from "./machine-load.ts";
import { interfaceOf } from "./network-interface.ts";
import { ownBuild, readInstallation } from "./own-build.ts";
import { withUsableFamilies } from "./peer-port.ts";
import { createPlugins } from "./plugins.ts";
import { createQueues, type Queues } from "./plugins/queues.ts";
import { packRunner } from "./programs.ts";
import { assertNotRetired, checkRemoval, clearRemoval } from "./removal.ts";
import { createRunner } from "./runner.ts";
import { assertNoRunningOriginal } from "./running-original.ts";
import { withSecondNode } from "./second-node.ts";
import { sha256 } from "./sha256.ts";
import { openStore } from "./store.ts";
import { allocationsOf, shareJoinToken } from "./temporary/allocations.ts";
import { asTemporary, removeData, temporaryNode } from "./temporary/temporary-node.ts";
import { typesPerTurn } from "./types-per-turn.ts";
import { whyOver } from "./why-over.ts";

/** Stops the parts that have been started. They are called in reverse order. */
type Stops = (() => Promise<void>)[];

/** How long open requests may delay a shutdown. */
const stopDeadlineMs = 5_000;

/**
 * Builds and starts one node, in order: data, store, identity, keeper, engine, REST. If a step
 * fails, the earlier ones are stopped. Nothing is started if a port is taken.
 * @throws CONFIG_INVALID, STORE_FOREIGN, STORE_LOCKED, STORE_NEWER, STORE_UNREADABLE, PORT_TAKEN,
 * CLUSTER_FOREIGN, NODE_REMOVED, STORE_UNAVAILABLE if the disk is full
 */
export async function startNode(options: NodeOptions): Promise<RunningNode> {
  const resolved = await withUsableFamilies(resolveConfig(options));
  const config = options.temporary ? asTemporary(resolved) : resolved;
  const environment = nodeEnvironment(config, options.environment);
  const stops: Stops = [];
  const stop = once(async () => {
    for (const each of stops.toReversed()) await keepAlive(each());
  });
  try {
    await checkRemoval(config, options.rejoin);
    await assertPortsFree(config);
    const users = await findLocalUsers(config);
    if (options.temporary) assertHasTaskUser(users);
    const node = await keepAlive(build(config, { ...options, environment }, users, stops, stop));
    const again = () => startNode({ ...options, rejoin: undefined });
    return users.taskUserFound ? restartingWhen(node, users.taskUserFound, again) : node;
  } catch (error) {
    await stop();
    if (options.temporary) await removeData(config);
    throw await withSecondNode(await withFullDisk(error, config.dataDirectory), config, options);
  }
}

async function assertPortsFree({ http, hookListen, listen }: NodeConfig): Promise<void> {
  await assertCanListen(http);
  if (hookListen) await assertCanListen({ ...hookListen, isOnlyForHooks: true });
  for (const address of listen) await assertCanListen(peerAddressOf(address));
}

async function build(
  config: NodeConfig,
  options: NodeOptions,
  users: LocalUsers,
  stops: Stops,
  stop: () => Promise<void>,
): Promise<RunningNode> {
  const { name, slotsMin } = config;
  const slots = { slots: config.slots, ...(slotsMin !== undefined && { slotsMin }) };
  // Another store module may connect to a database server.
  if (config.storeModule !== "level") trustMachineCas(options.environment);
  const { nodeId, cluster, ports, queues } = await openPorts(config, options, users, stops);
  const local = await openLocalPolicy(ports, config, users);
  const { environment } = options;
  const detectedTags = detectTags(name, environment);
  const capacity = detectCapacity(config.resources, environment);
  const gpus = openGpus(ports.clock, config.resources["gpus"], environment);
  stops.push(async () => gpus?.stop());
  const logins = createLogins(ports.clock, config, users);
  const enginePorts = { ...ports, gpus, logins, accounts: createListedAccounts(ports, users) };
  const tags = [...new Set([...detectedTags, ...config.tags])];
  const failures = new Map<string, string>();
  const engine = createEngine(enginePorts, {
    nodeId,
    formerId: await readFormerId(ports.store),
    name,
    tags,
    ...slots,
    ...engineSettings(config),
    capacity,
    baseEnvironment: baseEnvironment(environment, config.passEnvironment, users.taskUser),
    resultsDirectory: join(config.dataDirectory, "results"),
    temporary: options.temporary,
    allocations: allocationsOf(config, detectedTags),
    channels: { ...config.channels, ...queues.channels },
    daemonPid: process.pid,
    packRunner: packRunner(environment["LD_LIBRARY_PATH"]),
    features: supportedFeatures,
    version: versionInfo,
    machineRisks: (secrets) => findMachineRisks(config, options, secrets),
    unapplied: () => unappliedOf(failures),
    build: ownBuild(),
    installation: () => readInstallation(config.dataDirectory),
    config: { ...shownConfig(config), userId: users.nodeUserId },
    joinToken: (own, others) => joinToken(withKeyring(cluster, ports.keyring.read()), own, others),
    seeds: cluster.seeds,
  });
  const resumed = await engine.start();
  stops.push(() => engine.stop({ stopTasks: config.stopTasks }));
  const url = await serve(engine, ports, { ...config, local }, stops);
  stops.push(await startApplying({ ...ports, control: engine.control, failures }, config));
  stops.push(await queues.start(engine.control));
  return {
    greeting: {
      nodeId,
      name,
      version,
      url,
      hasWebUi: existsSync(webDirectory(config.dataDirectory)),
      members: engine.control.status().syncing ? undefined : (await engine.control.nodes()).length,
      peerAddresses: ports.network.addresses(),
      dataDirectory: config.dataDirectory,
      ...slots,
      tags,
      ...countTypes(ports.types),
      resumed,
    },
    ...endingOf(engine, ports, config, nodeId, stop),
  };
}

function endingOf(
  engine: Engine,
  ports: EnginePorts,
  config: NodeConfig,
  nodeId: NodeId,
  stop: () => Promise<void>,
): Omit<RunningNode, "greeting"> {
  const home = { ...config, isTemporary: engine.temporary !== undefined };
  const over = engine.over.then((reason) => whyOver(ports, home, nodeId, reason));
  return {
    stopsTasks: config.stopTasks,
    runningTasks: engine.runningTasks,
    over,
    ...(engine.temporary && { temporary: temporaryNode(config, engine.temporary, { over, stop }) }),
    stop,
  };
}

interface OpenPorts {
  readonly nodeId: NodeId;
  readonly cluster: KeptCluster;
  readonly ports: EnginePorts;
  readonly queues: Queues;
}

function courierWith(clock: EnginePorts["clock"], environment: NodeOptions["environment"]) {
  const loadCas = () => trustMachineCas(environment);
  return createCourier({ clock, loadCas, proxyFor: (url) => proxyFor(url, environment) });
}

function openTypes(deps: TomlTypesDeps, { typeDirectories: directories }: NodeConfig) {
  return createTomlTypes(deps, { directories, shipped: shippedTypes });
}

/** Opens the data directory and creates the adapters. */
async function openPorts(
  config: NodeConfig,
  options: NodeOptions,
  users: LocalUsers,
  stops: Stops,
): Promise<OpenPorts> {
  const { dataDirectory, listen, advertise, mdns } = config;
  const { environment, temporary } = options;
  const onLocked = await enterDataDirectory(dataDirectory, owningMachine(options));
  const clock = createSystemClock();
  const log = createPinoLog({ level: "info" });
  for (const note of config.notes) log.info(note);
  const metrics = createPrometheusMetrics();
  const host = await probeHost({ clock, log }, config, users);
  stops.push(async () => host.stop());
  const plugins = createPlugins(log, config, environment);
  const queues = createQueues(log, config, plugins);
  await checkTaskUser(log, dataDirectory, users);
  if (users.isListed) await assertNoForeignLinks(dataDirectory);
  await closeNodeEntries(log, dataDirectory);
  const store = await openStore({ log, clock, metrics }, config, plugins);
  stops.push(() => store.close());
  await onLocked();
  const hasAccounts = config.accounts.length > 0;
  checkStoredIsolation(await store.get("meta", "isolation"), { ...config, hasAccounts });
  const user = await admitTaskUser(dataDirectory, users);
  if (user === undefined) await closeTaskEntries(log, dataDirectory);
  const home = { ...config, isTemporary: temporary !== undefined, rejoin: options.rejoin };
  const { cluster, nodeId, privateKey } = await claimMembership({ clock, log, store }, home);
  const keeper = createRunner({ clock, log }, home, environment, users.taskUser, user);
  const runner = users.taskUserFound ? withoutStarts(keeper, users) : keeper;
  await runner.start();
  stops.push(() => runner.disconnect());
  const onStop = (stop: Stops[number]): void => void stops.push(stop);
  const random = createSystemRandom();
  const network = createLibp2pNetwork(
    { clock, log, metrics, random },
    { privateKey, clusterId: cluster.id, secret: cluster.secret, listen, advertise, mdns },
  );
  // The engine also stops it, but only if the engine started successfully.
  stops.push(() => network.stop());
  const keyring = createKeyringFile(home, cluster);
  const driverContext = { clock, log, runner, config, environment, plugins, onStop };
  const secret = users.isListed && sha256(privateKey.toString("hex"));
  const ports: EnginePorts = {
    clock,
    random,
    calendar: { timetable },
    courier: courierWith(clock, environment),
    publish: queues.publish,
    cipher: createNodeCipher({ random }, () => knownSecrets(keyring.read())),
    network,
    keyring,
    store,
    runner,
    ...machinePorts(),
    drivers: await openDrivers({ ...driverContext, nodeId, taskUser: user }),
    shareJoinToken: (name, token) => shareJoinToken(config, name, token),
    files: createDiskFiles({ log, clock }, { dataDirectory, taskOwner: user }),
    data: createDiskDataStore({ dataDirectory, hasTaskUser: user !== undefined }),
    shellDirectories: createShellDirectories({ dataDirectory, nodeId, taskOwner: user, secret }),
    types: typesPerTurn(plugins.types.addTo(openTypes({ clock, log }, config))),
    log,
    metrics,
    hash: sha256,
    host: host.read,
    plugins: plugins.statuses,
  };
  return { nodeId, cluster, ports, queues };
}

/** The adapters that need only the operating system. */
function machinePorts(): Pick<EnginePorts, "sockets" | "power" | "interfaceOf" | "machineLoad"> {
  return {
    sockets: createProcSockets(),
    power: createLinuxPower(),
    interfaceOf,
    machineLoad: createLoadProbe(),
  };
}

async function claimMembership(
  { clock, log, store }: Pick<EnginePorts, "clock" | "log" | "store">,
  config: NodeConfig & ClusterHome & Pick<NodeOptions, "rejoin">,
) {
  const { dataDirectory, rejoin } = config;
  const cluster = await claimCluster({ log }, config, store);
  await clearRemoval(config, rejoin);
  const { nodeId, keyPath } = await claimIdentity({ log, store }, dataDirectory);
  await assertNotRetired(store, config, nodeId);
  const privateKey = await readFile(keyPath);
  await assertNoRunningOriginal({ clock, store }, { dataDirectory, nodeId, privateKey, cluster });
  return { cluster, nodeId, privateKey };
}

/** The number of types that load, and the names of those that do not. */
function countTypes(types: Types): { taskTypes: number; brokenTaskTypes: string[] } {
  const [valid, broken]: [string[], string[]] = [[], []];
  for (const { name, type } of types.all()) (type === undefined ? broken : valid).push(name);
  return { taskTypes: valid.length, brokenTaskTypes: broken };
}

/** Starts REST before any task, because tasks may call it. Returns the URL. */
async function serve(
  engine: Engine,
  { log, metrics, clock, files }: EnginePorts,
  config: NodeConfig & { readonly local: LocalPolicy },
  stops: Stops,
): Promise<string> {
  const { http, name, hostNames, tlsCertificate: certificate, tlsKey: key } = config;
  const deps = { control: engine.control, log, metrics, clock };
  const options = {
    ...http,
    hostNames: [name, ...hostNames],
    uploadBytesMax: config.uploadBytesMax,
    spareBytes: files.spareBytes,
    insecure: config.insecure,
    local: config.local,
    readOnly: config.readOnly,
    requestsPerSecondMax: config.requestsPerSecondMax,
    tls: certificate === undefined || key === undefined ? undefined : { certificate, key },
    web: { installed: webDirectory(config.dataDirectory), shipped: shippedWeb },
    webUrl: config.webUrl || undefined,
  };
  const server = createHttpServer(deps, options);
  const served = await server.start();
  stops.push(() => server.stop(stopDeadlineMs));
  if (config.hookListen) {
    const hooks = createHttpServer(deps, {
      ...options,
      ...config.hookListen,
      isOnlyForHooks: true,
    });
    log.info(`serving hooks at ${(await hooks.start()).url}/hook/NAME`);
    stops.push(() => hooks.stop(stopDeadlineMs));
  }
  engine.open(served);
  return served.url;
}

const versionInfo: VersionInfo = {
  version,
  commit,
  node: process.version,
  platform: `${process.platform}-${process.arch}`,
};

function once(act: () => Promise<void>): () => Promise<void> {
  let running: Promise<void> | undefined;
  return () => {
    running ??= act();
    return running;
  };
}
