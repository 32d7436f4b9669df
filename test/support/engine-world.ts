import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { fileURLToPath } from "node:url";

import { createNodeCipher } from "../../src/adapters/cipher-node/cipher-node.ts";
import { openLevelStore } from "../../src/adapters/store-level/store-level.ts";
import { createTomlTypes } from "../../src/adapters/types-toml/types-toml.ts";
import { timetable } from "../../src/calendar/calendar.ts";
import { supportedFeatures } from "../../src/core/features.ts";
import type { NodeId } from "../../src/core/ids.ts";
import type { Submission } from "../../src/core/spec/submission.ts";
import type { TaskView } from "../../src/core/task/task-view.ts";
import type { EngineOptions, EnginePorts } from "../../src/engine/base/ports.ts";
import { createEngine, type Engine } from "../../src/engine/engine.ts";
import { sha256 } from "../../src/node/sha256.ts";
import type { Store } from "../../src/ports/store.ts";
import { createFakeAccounts } from "../doubles/accounts.ts";
import { createManualClock, type ManualClock } from "../doubles/manual-clock.ts";
import { createMemoryDataStore, type MemoryDataStore } from "../doubles/memory-data-store.ts";
import { createMemoryFiles, type MemoryFiles } from "../doubles/memory-files.ts";
import { createMemoryKeyring } from "../doubles/memory-keyring.ts";
import { createMemoryRunner, type MemoryRunner } from "../doubles/memory-runner.ts";
import { createPlainMetrics, type PlainMetrics } from "../doubles/plain-metrics.ts";
import { createSeededRandom } from "../doubles/seeded-random.ts";
import { createSilentLog, type SilentLog } from "../doubles/silent-log.ts";
import { createSilentNetwork } from "../doubles/silent-network.ts";
import { mortalPorts } from "./mortal-ports.ts";
import { parsedOnce, writeTypes } from "./type-files.ts";

/** A whole engine on doubles: a clock that stands still, a store in memory, a scripted runner. */
export interface EngineWorld {
  readonly engine: Engine;
  readonly clock: ManualClock;
  readonly runner: MemoryRunner;
  readonly files: MemoryFiles;
  readonly data: MemoryDataStore;
  readonly store: Store;
  readonly metrics: PlainMetrics;
  readonly log: SilentLog;
  /** Directory of the type files, which tests may edit. */
  readonly types: string;
  /** Gives the task as it is a turn of the loop later: started, where a worker was free. */
  submit(submission: Partial<Submission>): Promise<TaskView>;
  find(id: string): Promise<TaskView>;
  /** The task once it is in that state, without time passing. */
  reaches(id: string, state: TaskView["state"]): Promise<TaskView>;
  /**
   * Another engine on the same disk, runner and clock, as after `kill -9` of the daemon: this one
   * hears and does nothing any more.
   */
  restart(options?: Partial<EngineOptions>): Promise<EngineWorld>;
  /** As `restart`, without the other engine. */
  kill(): void;
  /** Ends what is left, of the engines that followed this one too. */
  dispose(): Promise<void>;
}

/** Turns of the loop that anything takes at most once its time has come. */
const turnsMax = 50;
/** Real I/O, such as loading a module, can take any number of turns. */
const realMsMax = 10_000;

const faultyLevel = fileURLToPath(new URL("../doubles/faulty-level.ts", import.meta.url));

/**
 * Starts an engine with two slots, tags linux and unix, and the types of `type-files.ts`. A test
 * that wants a port to behave oddly wraps it; engines that follow get the same.
 */
export async function createEngineWorld(
  options: Partial<EngineOptions> = {},
  wrap: (ports: EnginePorts) => EnginePorts = (ports) => ports,
): Promise<EngineWorld> {
  const directory = mkdtempSync(join(tmpdir(), "blanket-engine-"));
  const types = writeTypes(directory);
  const clock = createManualClock();
  const runner = createMemoryRunner({ clock });
  const files = createMemoryFiles({ clock });
  const store = await openLevelStore(
    { log: createSilentLog() },
    { directory: join(directory, "store"), module: faultyLevel },
  );
  const log = createSilentLog();
  const metrics = createPlainMetrics();
  const lasting = {
    types,
    clock,
    runner,
    files,
    data: createMemoryDataStore({ clock }),
    store,
    metrics,
    log,
  };
  return start({ ...lasting, directory, wrap, last: {} }, options);
}

type Lasting = "types" | "clock" | "runner" | "files" | "data" | "store" | "metrics" | "log";
type Ground = Pick<EngineWorld, Lasting> & {
  readonly directory: string;
  readonly wrap: (ports: EnginePorts) => EnginePorts;
  /** The engine that was started last. */
  readonly last: { stop?: () => Promise<void> };
};

async function start(ground: Ground, options: Partial<EngineOptions>): Promise<EngineWorld> {
  const { clock, runner, files, store, directory, metrics, log } = ground;
  const ports: EnginePorts = {
    clock,
    runner,
    files,
    data: ground.data,
    store,
    log,
    metrics,
    random: createSeededRandom(7),
    calendar: { timetable },
    courier: { send: () => Promise.resolve() },
    cipher: createNodeCipher({ random: createSeededRandom(8) }, () => ["secret"]),
    types: parsedOnce(createTomlTypes({ clock, log }, { directories: [ground.types] })),
    hash: sha256,
    host: () => hostStatus,
    network: createSilentNetwork(),
    keyring: createMemoryKeyring(),
  };
  const life = mortalPorts(ground.wrap(ports));
  const accounts = options.hasAccounts ? createFakeAccounts() : undefined;
  const engine = createEngine({ accounts, ...life.ports }, { ...engineOptions, ...options });
  ground.last.stop = async () => {
    if (life.isAlive()) await engine.stop({ stopTasks: false });
  };
  await engine.start();
  engine.open({ url: "http://127.0.0.1:8773", port: 8773 });
  return {
    ...ground,
    engine,
    async submit(submission) {
      const whole = { type: "plain", environment: {}, tags: [], files: [], ...submission };
      const { task } = await engine.control.submit(whole, "local");
      await clock.run(0);
      return engine.control.find(task.id);
    },
    find: (id) => engine.control.find(id),
    async reaches(id, state) {
      const deadline = performance.now() + realMsMax;
      for (let turn = 0; turn < turnsMax || performance.now() < deadline; turn += 1) {
        const task = await engine.control.find(id);
        if (task.state === state) return task;
        await clock.run(0);
      }
      throw new Error(`${id} never is ${state}: ${JSON.stringify(await engine.control.find(id))}`);
    },
    restart(changed = {}) {
      life.kill();
      return start(ground, { ...options, ...changed });
    },
    kill: life.kill,
    async dispose() {
      await ground.last.stop?.();
      await store.close();
      rmSync(directory, { recursive: true, force: true });
    },
  };
}

const engineOptions: EngineOptions = {
  nodeId: "node-1" as NodeId,
  name: "rabbit",
  tags: ["linux", "unix"],
  slots: 2,
  baseEnvironment: { PATH: "/usr/bin:/bin" },
  resultsDirectory: "/memory/results",
  uploadBytesMax: 1_024,
  logBytesMax: 1_000_000,
  retention: {},
  daemonPid: 4_242,
  packRunner: { argv: ["pack-runner"], environment: {} },
  features: supportedFeatures,
  version: { version: "0", commit: null, node: "v24", platform: "test" },
  config: {},
  joinToken: () => "blanket1_test",
  seeds: [],
};

const hostStatus = {
  pid: 4_242,
  uptimeSeconds: 1,
  memory: { rssBytes: 1, heapUsedBytes: 1 },
  loopDelayMs: { mean: 0, p99: 0, max: 0 },
  load: [0, 0, 0],
  disk: { freeBytes: 2 ** 40, totalBytes: 2 ** 40 },
  openFilesMax: 1_024,
};
