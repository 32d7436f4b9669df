import { setFlagsFromString } from "node:v8";
import { runInNewContext } from "node:vm";

import { supportedFeatures } from "../../../../src/core/features.ts";
import type { NodeId } from "../../../../src/core/ids.ts";
import type { Member } from "../../../../src/core/membership/member.ts";
import { ownMember } from "../../../../src/core/membership/merge-update.ts";
import type { Known, Membership } from "../../../../src/core/membership/state.ts";
import { memberOf } from "../../../../test/support/lone-member.ts";
import type { SimNode } from "../../../../test/support/membership-sim/node.ts";
import {
  createWorld,
  type MembershipWorld,
} from "../../../../test/support/membership-sim/world.ts";
import type { BenchContext, Figure, Row } from "../../figure.ts";
import { createMeter, type Cost, type Meter } from "./meter.ts";

/** Long enough for every retransmit of an update. */
const gossipMs = 15_000;
/** Long enough for a node to connect to every member, or to send each an update. */
const directMs = 200;
const timeoutMs = 120_000;

export const members: Figure = {
  id: "members",
  title: "Membership in the simulator, per node",
  isOptIn: true,
  measure: async (context) =>
    (context.sizes ?? (context.quick ? [10, 100] : [10, 100, 500, 1_000])).flatMap((size) =>
      measureSize(context, size).map((row) => ({ ...row, what: `${size} members: ${row.what}` })),
    ),
};

interface Cluster {
  readonly world: MembershipWorld;
  readonly meter: Meter;
  /** The cost of the whole cluster for `gossipMs` in which nothing happens. */
  readonly idle: Cost;
}

function measureSize({ say }: BenchContext, size: number): readonly Row[] {
  say(`${size} members`);
  const meter = createMeter();
  // Ids are as long as real peer ids.
  const options = { step: meter.step, started: 1, describe, idPrefix: "n".repeat(49) };
  const world = createWorld(1, size + 1, options);
  for (const node of world.nodes.slice(1, size)) {
    // Spread over several seconds, so that the nodes do not probe in step.
    world.run(5_000 / size + world.chance.float());
    world.start(node);
  }
  world.run(2 * gossipMs);
  if (!world.isAgreed()) throw new Error(`The ${size} members do not all see each other.`);
  const idle = meter.measure(undefined, () => world.run(gossipMs)).total;
  const cluster = { world, meter, idle };
  const [, changed, killed, frozen] = world.nodes as [SimNode, SimNode, SimNode, SimNode];
  const perSecond = 1_000 / gossipMs / size;
  return [
    { what: "idle messages sent", value: idle.messages * perSecond, unit: "/s" },
    { what: "idle traffic sent", value: idle.bytes * perSecond, unit: "B/s" },
    { what: "idle CPU (share of one core)", value: (idle.cpuMs * perSecond) / 10, unit: "%" },
    { what: "memory", value: heapKb(stateOf(changed)), unit: "kB" },
    ...eventRows(cluster, "a new description", changed, () => {
      const facts = { ...ownMember(stateOf(changed)), cordoned: true };
      world.give(changed, { kind: "describe", facts });
    }),
    ...joinRows(cluster, world.nodes[size] as SimNode),
    ...deathRows(cluster, "killed", killed, world.kill),
    ...deathRows(cluster, "frozen", frozen, world.pause),
  ];
}

function joinRows(cluster: Cluster, node: SimNode): readonly Row[] {
  const rows = eventRows(cluster, "a join", node, () => cluster.world.start(node));
  if (!cluster.world.isAgreed()) throw new Error("Not all members see the one that joined.");
  return rows;
}

/** The cost of an event, beyond the idle cost, until its gossip has ended. */
function eventRows(
  { world, meter, idle }: Cluster,
  what: string,
  origin: SimNode,
  act: () => void,
): readonly Row[] {
  const size = world.nodes.length - 1;
  const { total, own } = meter.measure(origin.id, () => {
    act();
    world.run(directMs);
  });
  const gossip = meter.measure(undefined, () => world.run(gossipMs - directMs)).total;
  const extra = (key: keyof Cost) => (total[key] + gossip[key] - idle[key]) / size;
  return [
    {
      what: `${what}, traffic sent`,
      value: extra("bytes") / 1_000,
      unit: "kB",
      note: `${extra("messages").toFixed(1)} more messages`,
    },
    {
      what: `${what}, CPU of the node itself`,
      value: own.cpuMs,
      unit: "ms",
      note: `it sends ${(own.bytes / 1_000).toFixed(0)} kB`,
    },
  ];
}

function deathRows(
  { world, meter, idle }: Cluster,
  how: string,
  victim: SimNode,
  strike: (node: SimNode) => void,
): readonly Row[] {
  const others = world.nodes.filter((node) => node !== victim && node.state !== undefined);
  const entries = () => others.map((node) => stateOf(node).known.get(victim.id) as Known);
  const since = world.now();
  const { total } = meter.measure(undefined, () => {
    strike(victim);
    const tookMs = world.until(() => entries().every(({ status }) => status === "dead"), timeoutMs);
    if (tookMs > timeoutMs) throw new Error(`Not all members detected the ${how} one.`);
    world.run(gossipMs);
  });
  const idleMessages = (idle.messages * (world.now() - since)) / gossipMs;
  return [
    {
      what: `${how} member detected by all`,
      value: Math.max(...entries().map((known) => known.since - since)) / 1_000,
      unit: "s",
      note: `${((total.messages - idleMessages) / others.length).toFixed(1)} more messages`,
    },
  ];
}

function stateOf({ id, state }: SimNode): Membership {
  if (state === undefined) throw new Error(`${id} is not running.`);
  return state;
}

/** Measures deep copies, because simulated nodes share the descriptions that real ones decode. */
function heapKb(state: Membership): number {
  setFlagsFromString("--expose-gc");
  const collect = runInNewContext("gc") as () => void;
  collect();
  const before = process.memoryUsage().heapUsed;
  const length = Math.ceil(20_000 / state.known.size);
  const copies = Array.from({ length }, () => structuredClone(state));
  collect();
  return (process.memoryUsage().heapUsed - before) / copies.length / 1_000;
}

/** A typical description: one worker group and five task types. */
function describe(id: NodeId, { boot }: { readonly boot: number }): Member {
  const name = `node-${id.slice(-4)}`;
  return memberOf(id, {
    boot,
    name,
    addresses: ["/ip4/127.0.0.1/tcp/8774", "/ip4/192.0.2.100/tcp/8774"],
    groups: [{ tags: ["os:linux", "arch:x64", `node:${name}`], slots: 8, isExternal: false }],
    types: Object.fromEntries([1, 2, 3, 4, 5].map((n) => [`task_type_${n}`, `${n}`.repeat(16)])),
    results: "/var/lib/blanket/results",
    features: [...supportedFeatures],
  });
}
