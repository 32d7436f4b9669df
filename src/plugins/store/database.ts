import { BlanketError } from "../../core/errors.ts";
import { pluginProblem } from "../../core/plugin/plugin.ts";
import type { Database, DatabaseIterator, DatabaseRange } from "../../ports/database.ts";
import type { Session } from "../session.ts";
import type { Plugin, PluginListener } from "../supervisor.ts";
import { getValues, keyAfter, lock, type Call, type Change } from "./calls.ts";
import { keepOldValues, readSnapshot, type Snapshot } from "./snapshots.ts";

/** A store plug-in as a database. `close` keeps the process, and with it the lock. */
export interface PluginDatabase extends Database {
  stop(): Promise<void>;
}

interface State {
  readonly name: string;
  readonly plugin: Plugin;
  /** The process that holds the lock. A successor is used only after the next `open`. */
  session?: Session;
  /** Operations run one at a time, so that no page is read between a write and its old values. */
  last: Promise<unknown>;
  readonly snapshots: Set<Snapshot>;
}

/** `onDown` is called whenever a process has ended. */
export function createPluginDatabase(
  { name, start }: { readonly name: string; start: (listener: PluginListener) => Plugin },
  onDown: () => void,
): PluginDatabase {
  const started = Promise.withResolvers<void>();
  const plugin = start({
    ready() {
      started.resolve();
      return undefined;
    },
    down() {
      started.resolve();
      onDown();
    },
  });
  const state: State = { name, plugin, last: started.promise, snapshots: new Set() };
  const getMany = (keys: string[]) => inTurn(state, (call) => getValues(call, keys.map(bytesOf)));
  return {
    async open() {
      await state.last;
      await open(state);
    },
    close: async () => {
      await state.last;
    },
    get: async (key) => (await getMany([key]))[0],
    getMany,
    batch: (operations) =>
      inTurn(state, async (call) => {
        const changes = operations.map((each): Change => {
          return [bytesOf(each.key), each.type === "put" ? each.value : null];
        });
        await keepOldValues(call, state.snapshots, changes);
        await call("write", { changes });
      }),
    iterator: (bounds) => iterate(state, bounds),
    stop: () => plugin.stop(),
  };
}

async function open(state: State): Promise<void> {
  const { name, plugin } = state;
  const session = plugin.session();
  if (session === undefined) throw new Error(pluginProblem(plugin.status()));
  if (session === state.session) return;
  if (await run(name, session, lock)) {
    state.session = session;
    return;
  }
  session.fail("found its database in use by another process");
  await session.ended;
  throw new BlanketError(
    "STORE_LOCKED",
    `The database of the plug-in ${name} is in use by another process, probably a running node; give each node a database of its own.`,
    { plugin: name },
  );
}

function inTurn<T>(state: State, work: (call: Call) => Promise<T>): Promise<T> {
  const { name, session } = state;
  if (session === undefined) return Promise.reject(new Error(`the plug-in ${name} is not open`));
  const result = state.last.then(() => run(name, session, work));
  state.last = result.catch(() => undefined);
  return result;
}

/**
 * Any failure ends the process before it is reported. A write that timed out can therefore not
 * take effect after the node has reloaded.
 */
async function run<T>(name: string, session: Session, work: (call: Call) => Promise<T>) {
  try {
    return await work(async (method, params) => {
      const reply = await session.call(method, params);
      if (reply.kind === "result") return reply.result;
      throw new Error(
        reply.kind === "down" ? reply.cause : `failed in ${method}: ${reply.message}`,
      );
    });
  } catch (error) {
    session.fail((error as Error).message);
  }
  throw new Error(`the plug-in ${name} ${await session.ended}`);
}

function iterate(state: State, { gte = "", gt, lt, limit }: DatabaseRange): DatabaseIterator {
  const start = gt === undefined ? bytesOf(gte) : keyAfter(bytesOf(gt));
  const range = { start, end: lt === undefined ? null : bytesOf(lt) };
  const snapshot: Snapshot = { range, before: new Map() };
  let left = limit < 0 ? Infinity : limit;
  return {
    nextv: (size) =>
      inTurn(state, async (call) => {
        if (left === 0) return [];
        state.snapshots.add(snapshot);
        const rows = await readSnapshot(call, snapshot, Math.min(size, left));
        left -= rows.length;
        return rows.map(([key, value]) => [Buffer.from(key).toString(), value]);
      }),
    close: async () => void state.snapshots.delete(snapshot),
  };
}

function bytesOf(key: string): Uint8Array {
  return Buffer.from(key);
}
