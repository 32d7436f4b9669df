import { type Machine, startMachine } from "./machine.ts";
import { startSlowWires } from "./slow-wires.ts";

/** A machine with a cable to the router, which joins all of them. */
export interface Host extends Machine {
  readonly address: string;
}

/** What is wrong with the network. */
export type Trouble =
  /** The cable is out: the host sees that it has no carrier. */
  | { readonly kind: "unplugged"; readonly host: Host }
  /** Nothing that one sends reaches the other. The way back is another trouble. */
  | { readonly kind: "cut"; readonly from: Host; readonly to: Host }
  /** That many of a hundred packets are lost, on all ways. */
  | { readonly kind: "loss"; readonly percent: number }
  /** Each packet from host to host takes that long. */
  | { readonly kind: "delay"; readonly ms: number };

/** One thing for each of the names. */
export type Each<Names extends readonly string[], T> = { readonly [Index in keyof Names]: T };

export interface HostNetwork<Names extends readonly string[]> {
  readonly hosts: Each<Names, Host>;
  /** It has the interface `bridge`. */
  readonly router: Machine;
  /** The network has these troubles from now on, and no others. */
  have(...troubles: readonly Trouble[]): Promise<void>;
  /** Ends all machines, with all that runs there. */
  dispose(): Promise<void>;
}

/** Makes machines that reach each other over a router, and the real machine not at all. */
export async function startHostNetwork<const Names extends readonly string[]>(
  names: Names,
): Promise<HostNetwork<Names>> {
  const router = await startMachine("router");
  const hosts: Host[] = [];
  let endDelay = async () => {};

  async function dispose(): Promise<void> {
    await endDelay();
    await Promise.all([router, ...hosts].map((machine) => machine.dispose()));
  }

  try {
    router.run("ip link add bridge type bridge");
    router.run("ip link set bridge up");
    for (const name of names) hosts.push(await connectHost(router, name, hosts.length + 1));
  } catch (error) {
    await dispose();
    throw error;
  }

  return {
    hosts: hosts as Each<Names, Host>,
    router,
    dispose,
    async have(...troubles) {
      await endDelay();
      const delay = troubles.find((trouble) => trouble.kind === "delay");
      endDelay =
        delay === undefined ? async () => {} : await startSlowWires(router, hosts, delay.ms);
      router.run("nft -f -", rulesFor(troubles));
      for (const host of hosts) {
        const isOut = troubles.some((each) => each.kind === "unplugged" && each.host === host);
        router.run(`ip link set ${host.name} ${isOut ? "down" : "up"}`);
      }
    },
  };
}

/** All ways between the hosts of one group and those of another are cut. */
export function parted(...groups: readonly (readonly Host[])[]): readonly Trouble[] {
  return groups.flatMap((group) =>
    groups
      .filter((other) => other !== group)
      .flatMap((other) => group.flatMap((from) => other.map((to) => cut(from, to)))),
  );
}

/** Nothing that `from` sends reaches `to`. */
export function cut(from: Host, to: Host): Trouble {
  return { kind: "cut", from, to };
}

/** Its end of the cable is `eth0`; the router's is named after the host. */
async function connectHost(router: Machine, name: string, number: number): Promise<Host> {
  const machine = await startMachine(name);
  const address = `10.77.0.${number}`;
  const ends = `eth0 netns ${machine.pid} type veth peer name ${name}`;
  router.run(`ip link add ${ends}`);
  router.run(`ip link set ${name} master bridge up`);
  machine.run(`ip addr add ${address}/24 dev eth0`);
  // The kernel leaves checksums to hardware that a wire of ours does not have.
  machine.run("ethtool -K eth0 tx off");
  machine.run("ip link set eth0 up");
  return { ...machine, address };
}

/** The router's filter, replaced as a whole. */
function rulesFor(troubles: readonly Trouble[]): string {
  const rules = troubles.flatMap((trouble) => {
    if (trouble.kind === "loss") return [`numgen random mod 100 < ${trouble.percent} drop`];
    if (trouble.kind !== "cut") return [];
    return [`ip saddr ${trouble.from.address} ip daddr ${trouble.to.address} drop`];
  });
  return `table bridge cables
    delete table bridge cables
    table bridge cables {
      chain ways {
        type filter hook forward priority 0
        ${rules.join("\n")}
      }
    }`;
}
