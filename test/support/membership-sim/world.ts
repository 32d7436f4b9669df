import type { NodeId } from "../../../src/core/ids.ts";
import type { Member } from "../../../src/core/membership/member.ts";
import {
  nextTickAt,
  startMembership,
  stepMembership,
} from "../../../src/core/membership/membership.ts";
import type { MembershipEffect, MembershipInput } from "../../../src/core/membership/state.ts";
import { createChance, type Chance } from "../chance.ts";
import { memberOf } from "../lone-member.ts";
import { createTimeline } from "../timeline.ts";
import { aliveIds } from "./alive-ids.ts";
import { createNetwork, type Surroundings } from "./network.ts";
import { createNode, nothingRuns, type SimNode } from "./node.ts";

/** A cluster of membership machines in virtual time. */
export interface MembershipWorld {
  readonly chance: Chance;
  readonly nodes: readonly SimNode[];
  readonly surroundings: Surroundings;
  now(): number;
  run(ms: number): void;
  /** Starts the process of a node, with its identity and the next boot number. */
  start(node: SimNode): void;
  /** `kill -9`. */
  kill(node: SimNode): void;
  /** The machine goes with it, and nobody is told. */
  cutPower(node: SimNode): void;
  pause(node: SimNode): void;
  resume(node: SimNode): void;
  give(node: SimNode, input: MembershipInput): void;
  /** Milliseconds until `holds`, looked at every 100; infinity where it takes longer than that. */
  until(holds: () => boolean, withinMs: number): number;
  /** Every running node holds exactly the running ones for alive. */
  isAgreed(): boolean;
}

export interface WorldOptions {
  readonly step?: typeof stepMembership;
  /** How many machines start at once; default: all. */
  readonly started?: number;
  readonly idPrefix?: string;
  /** The description that a node starts with. */
  readonly describe?: (id: NodeId, fields: { readonly boot: number }) => Member;
}

/** `size` machines; the first one is the seed of the others. */
export function createWorld(
  seed: number,
  size: number,
  options: WorldOptions = {},
): MembershipWorld {
  const { step = stepMembership, started = size, idPrefix = "n", describe = memberOf } = options;
  const chance = createChance(seed);
  const timeline = createTimeline();
  const names = Array.from({ length: size }, (_, index) => `${idPrefix}${index + 100}` as NodeId);
  const nodes = new Map(names.map((name) => [name, createNode(name)]));
  const surroundings: Surroundings = {
    timeline,
    chance,
    nodes,
    loss: 0,
    delayMs: 5,
    sides: new Map(),
    sent: 0,
    feed,
  };
  const network = createNetwork(surroundings);
  const all = [...nodes.values()];

  function feed(node: SimNode, input: MembershipInput): void {
    if (node.isPaused) {
      node.inbox.push(() => feed(node, input));
      return;
    }
    if (node.state === undefined) return;
    const [state, effects] = step(node.state, input, timeline.now());
    node.state = state;
    for (const effect of effects) perform(node, effect);
    wakeLater(node);
  }

  function perform(node: SimNode, effect: MembershipEffect): void {
    switch (effect.kind) {
      case "send":
        return network.send(node, effect.to, effect.message);
      case "seek":
        return network.seek(node, effect.id);
      case "abandon":
        return network.abandon(node, effect.id);
      case "changed": {
        const known = node.state?.known.get(effect.id);
        // Who is unheard has not changed since the book was read.
        if (known === undefined || known.status === "unheard") return;
        node.book.set(effect.id, { status: known.status, member: known.member });
        return;
      }
      case "disowned":
        node.disowned = effect.reason;
        kill(node);
    }
  }

  /** One timer a node, as the shell has it. */
  function wakeLater(node: SimNode): void {
    const at = node.state && nextTickAt(node.state);
    if (at === undefined || at >= node.wakesAt) return;
    node.wakesAt = at;
    const { boot } = node;
    timeline.after(Math.max(0, at - timeline.now()), () => {
      if (node.boot !== boot || node.wakesAt !== at) return;
      node.wakesAt = Number.POSITIVE_INFINITY;
      feed(node, { kind: "tick" });
    });
  }

  function start(node: SimNode): void {
    const seedNode = all[0];
    node.boot += 1;
    node.isDark = false;
    node.disowned = undefined;
    const member = describe(node.id, { boot: node.boot });
    const nonce = `${node.id}/${chance.below(1e9)}`;
    node.state = startMembership({ member, nonce, seed: chance.below(2 ** 31) }, timeline.now());
    feed(node, { kind: "restore", rumours: [...node.book.values()] });
    if (seedNode !== undefined && seedNode !== node) network.seek(node, seedNode.id);
  }

  function kill(node: SimNode): void {
    network.breakStreams(node);
    Object.assign(node, nothingRuns());
  }

  function isAgreed(): boolean {
    const running = all.filter(({ state }) => state !== undefined);
    const ids = new Set(running.map(({ id }) => id));
    return running.every(({ state }) => {
      const alive = state === undefined ? [] : aliveIds(state);
      return alive.length === ids.size && alive.every((id) => ids.has(id));
    });
  }

  for (const node of all.slice(0, started)) start(node);

  return {
    chance,
    nodes: all,
    surroundings,
    now: () => timeline.now(),
    run: (ms) => timeline.runUntil(timeline.now() + ms),
    start,
    kill,
    cutPower(node) {
      node.isDark = true;
      kill(node);
    },
    pause(node) {
      node.isPaused = true;
    },
    resume(node) {
      const { inbox } = node;
      Object.assign(node, { isPaused: false, inbox: [] });
      feed(node, { kind: "tick" });
      for (const act of inbox) act();
    },
    give: feed,
    until(holds, withinMs) {
      const from = timeline.now();
      while (!holds()) {
        if (timeline.now() - from > withinMs) return Number.POSITIVE_INFINITY;
        timeline.runUntil(timeline.now() + 100);
      }
      return timeline.now() - from;
    },
    isAgreed,
  };
}
