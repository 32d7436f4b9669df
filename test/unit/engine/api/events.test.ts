/**
 * Goal: readers of events hear what happens once it is on disk, each task's in order, and of a gap
 * wherever something may be missing.
 * Method: a whole engine on doubles, and readers that go on behind a position.
 */
import { afterEach, beforeEach, describe, expect, it, onTestFinished } from "vitest";

import { eventNames, type EventName } from "../../../../src/core/events/event.ts";
import type { EventPosition } from "../../../../src/core/events/position.ts";
import { limits } from "../../../../src/core/limits.ts";
import type { EventItem } from "../../../../src/ports/control/events.ts";
import { createEngineWorld, type EngineWorld } from "../../../support/engine-world.ts";

let world: EngineWorld;

beforeEach(async () => {
  world = await createEngineWorld({ slots: 1 });
});

afterEach(() => world.dispose());

interface Reader {
  readonly items: readonly EventItem[];
  /** Everything but `idle`, in short. */
  told(): readonly string[];
  last(): EventPosition | undefined;
  leave(): void;
}

async function follow(
  behind?: EventPosition,
  names: readonly EventName[] = eventNames,
): Promise<Reader> {
  const gone = new AbortController();
  onTestFinished(() => gone.abort());
  const items: EventItem[] = [];
  const events = await world.engine.control.events(new Set(names), behind, gone.signal);
  void (async () => {
    for await (const item of events) items.push(item);
  })();
  await settle();
  return {
    items,
    told: () => items.flatMap((item) => (item.kind === "event" ? [inShort(item)] : [])),
    last: () => items.at(-1)?.position,
    leave: () => gone.abort(),
  };
}

function inShort({ event }: Extract<EventItem, { kind: "event" }>): string {
  if ("state" in event) return `${event.event} ${event.state}`;
  return "count" in event ? `${event.event} ${event.count}` : event.event;
}

async function settle(): Promise<void> {
  for (let turn = 0; turn < 10; turn += 1) await world.clock.run(0);
}

async function runOne(): Promise<string> {
  const { id } = await world.submit({});
  await world.reaches(id, "RUNNING");
  world.runner.end(id);
  await world.reaches(id, "SUCCESS");
  await settle();
  return id;
}

const life = ["task:created CLAIMED", "task:changed RUNNING", "task:ended SUCCESS"];

describe("a reader of events", () => {
  it("hears the life of a task in order, and of its removal", async () => {
    const reader = await follow();
    const id = await runOne();
    await world.engine.control.remove(id);
    await settle();
    expect(reader.told()).toEqual([...life, "task:removed SUCCESS"]);
  });

  it("hears of progress and workers, and only what it asked for", async () => {
    const all = await follow();
    const some = await follow(undefined, ["worker:gone", "task:progress"]);
    const { id } = await world.submit({});
    await world.engine.control.progress(id, 40, "linking");
    const [worker] = await world.engine.control.addWorkers(["gpu"], 1);
    await world.engine.control.stopWorker(worker?.id ?? "");
    await settle();
    expect(all.told()).toEqual([
      ...life.slice(0, 2),
      "task:progress",
      "worker:added 1",
      "worker:gone 1",
    ]);
    expect(some.told()).toEqual(["task:progress", "worker:gone 1"]);
  });

  it("goes on behind the last event that it heard", async () => {
    const first = await follow();
    const { id } = await world.submit({});
    await world.reaches(id, "RUNNING");
    await settle();
    first.leave();
    world.runner.end(id);
    await world.reaches(id, "SUCCESS");
    expect(first.told()).toEqual(life.slice(0, 2));
    expect((await follow(first.last())).told()).toEqual(life.slice(2));
  });

  it("hears of a gap after a restart of the node", async () => {
    const first = await follow();
    await runOne();
    world = await world.restart();
    const again = await follow(first.last());
    expect(again.told()).toEqual(["gap"]);
    await runOne();
    expect(again.told()).toEqual(["gap", ...life]);
    // Its position is one of this start now.
    expect((await follow(again.last())).told()).toEqual([]);
  });

  it("is told in a silence where it stands", async () => {
    const reader = await follow(undefined, ["node:dead"]);
    await runOne();
    await world.clock.run(15_000);
    expect(reader.items.map(({ kind }) => kind)).toEqual(["idle", "idle"]);
    const [before, after] = reader.items.map(({ position }) => position[0]?.number ?? 0);
    expect(after).toBeGreaterThan(before ?? 0);
  });

  it("takes a place among the streams, which it gives back", async () => {
    const readers = [];
    for (let count = 0; count < limits.streamsMax; count += 1) readers.push(await follow());
    await expect(follow()).rejects.toMatchObject({ code: "STREAMS_TOO_MANY" });
    readers[0]?.leave();
    await settle();
    await follow();
  });
});
