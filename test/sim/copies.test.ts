/**
 * Goal: a task that one node alone decides about is on two disks before it is accepted, where
 * another node is there.
 * Method: a simulated cluster whose clocks are too far apart for anybody to vote beside the node
 * that is asked, and of which all others but one have lost their connections just now.
 */
import { expect, it } from "vitest";

import { createScene, orderOf } from "./scene.ts";

/** Worlds of five machines, the first of which has a type `plain`. */
const seeds = [4, 5, 6];

it.each(seeds)("is so whoever is left in world %i", async (seed) => {
  const { world, pass, ask, fault } = createScene(seed);
  const { machines, judge, timeline, network } = world;
  const [asked, ...others] = machines;
  if (asked === undefined || others.length < 3) throw new Error("the world is too small");
  for (const [index, machine] of machines.entries()) {
    machine.clock.set(index * 100_000);
    machine.startDaemon();
  }
  world.weather.mishaps.areNewsLost = true;
  for (const left of others) {
    await pass(30_000);
    for (const { name } of others) if (name !== left.name) network.move(name);
    const submission = orderOf("plain", left.name, { key: left.name });
    const { task } = await ask(asked, (control) => control.submit(submission, "test"));
    judge.accepted({ machine: asked, askedAt: timeline.now() }, task, left.name);
    expect(fault()).toBeUndefined();
  }
});
