import { copyFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { Readable } from "node:stream";
import { setTimeout as sleep } from "node:timers/promises";
import { fileURLToPath } from "node:url";

import type { NodeId, TaskId } from "../../src/core/ids.ts";
import { limits } from "../../src/core/limits.ts";
import { placeholderMember } from "../../src/core/membership/member.ts";
import { createEngineWorld, type EngineWorld } from "./engine-world.ts";
import { readAnswer, serveRest, type Answer, type Asked } from "./rest.ts";

/**
 * States in which a test can have a task; EXTERNAL is RUNNING, at an external worker. Those that
 * wait have an uploaded file, in/data.csv. ASKING is a run whose step `deploy` waits for approval.
 */
export const offeredStates = [
  "SUCCESS",
  "RUNNING",
  "WAITING",
  "PAUSED",
  "EXTERNAL",
  "ASKING",
] as const;
export type OfferedState = (typeof offeredStates)[number];

/** A whole engine behind REST, whose time passes while somebody waits for an answer. */
export interface LiveRest {
  readonly world: EngineWorld;
  /** Of a stream of events only the beginning is read. */
  ask(method: string, path: string, asked?: Asked): Promise<Answer>;
  /** The id of a new task in this state. */
  taskIn(state: OfferedState): Promise<string>;
  stop(): Promise<void>;
}

const shippedType = fileURLToPath(new URL("../../task-types/bash_task.toml", import.meta.url));

/** Enough for every task that a test leaves running. */
const slots = 64;

/**
 * Virtual milliseconds that pass with each turn of the loop in which there is no answer yet: few
 * while one may be on its way, then many, since it waits for a time to come.
 */
const turnMs = (turn: number) => (turn < 1_000 ? 5 : 60_000);
/** Nothing may take longer: that is more than the day for which an answer can be held. */
const turnsMax = 3_000;

interface LiveRestOptions {
  /** A node that knows of another one has more timers, which make long waits slow. */
  readonly knowsBadger?: boolean;
  /** Of the silent worker of an EXTERNAL task: whoever cancels that waits so long. */
  readonly leaseMs?: number;
}

const channels = { ops: { kind: "webhook", url: "http://127.0.0.1/", format: "json" } } as const;

export async function startLiveRest(options: LiveRestOptions = {}): Promise<LiveRest> {
  const { knowsBadger = false, leaseMs = limits.workerLeaseMsMax } = options;
  const alone = await createEngineWorld({ tags: ["linux", "unix", "bash"], slots, channels });
  const world = knowsBadger ? await afterBadgerLeft(alone) : alone;
  copyFileSync(shippedType, join(world.types, "bash_task.toml"));
  writeFileSync(
    join(world.types, "asking.toml"),
    '[steps.deploy]\napprove = "Go?"\ncommand = "true"',
  );
  const { engine, clock, log, metrics } = world;
  // The worker rabbit-external-1, which the description shows.
  await engine.control.addExternalWorkers(["gpu"], 1, limits.workerLeaseMsMax);
  const served = await serveRest({ control: engine.control, clock, log, metrics });

  async function whileTimePasses<T>(wanted: Promise<T>): Promise<T> {
    const result = wanted.then((value) => ({ value }));
    for (let turn = 0; turn < turnsMax; turn += 1) {
      await untilFilesAreRead();
      const settled = await Promise.race([result, Promise.resolve()]);
      if (settled !== undefined) return settled.value;
      await clock.run(turnMs(turn));
    }
    throw new Error("there is no answer, though a day has passed");
  }

  return {
    world,
    ask: (method, path, asked) =>
      whileTimePasses(
        served.open(method, path, asked).then((message) => readAnswer(message, true)),
      ),
    taskIn: (state) => taskIn(world, state, leaseMs),
    async stop() {
      await served.stop();
      await world.dispose();
    },
  };
}

/**
 * The server reads /proc to find out who is asking. Virtual time must stand still meanwhile, or a
 * slow read would let hours pass.
 */
async function untilFilesAreRead(): Promise<void> {
  const isFileRequest = (name: string) => /^FSReq|CloseReq$/.test(name);
  while (process.getActiveResourcesInfo().some(isFileRequest)) await sleep(1);
}

/** Only a node that is gone can be removed. */
async function afterBadgerLeft(world: EngineWorld): Promise<EngineWorld> {
  const member = { ...placeholderMember("gone-1" as NodeId), name: "badger" };
  const value = { member, status: "left" } as const;
  await world.store.write([{ kind: "put", table: "member", key: member.id, value }]);
  return world.restart();
}

async function taskIn(world: EngineWorld, state: OfferedState, leaseMs: number): Promise<string> {
  const { runner, files } = world;
  if (state === "EXTERNAL") return runOutside(world, leaseMs);
  if (state === "ASKING") return ask(world);
  if (state === "WAITING" || state === "PAUSED") return wait(world, state);
  const { id } = await world.submit({ type: "plain" });
  await world.reaches(id, "RUNNING");
  files.append(id as TaskId, "blanket.stdout.log", "frogs = 5\n");
  if (state === "SUCCESS") runner.end(id);
  await world.reaches(id, state);
  return id;
}

async function ask({ submit, clock }: EngineWorld): Promise<string> {
  const { id } = await submit({ type: "asking" });
  await clock.run(1_000);
  return id;
}

async function wait(
  { engine: { control }, submit }: EngineWorld,
  state: "WAITING" | "PAUSED",
): Promise<string> {
  const blob = await control.upload(Readable.from([Buffer.from("frogs,5\n")]));
  const { id } = await submit({ type: "gpu", files: [{ path: "in/data.csv", ...blob }] });
  if (state === "PAUSED") await control.pause(id);
  return id;
}

async function runOutside(
  { engine: { control }, submit }: EngineWorld,
  leaseMs: number,
): Promise<string> {
  const tags = ["outside"];
  const { id } = await submit({ type: "plain", tags });
  const [worker] = await control.addExternalWorkers(tags, 1, leaseMs);
  await control.claimTask(worker?.id ?? "", AbortSignal.abort());
  await control.runTask(id, 1);
  return id;
}
