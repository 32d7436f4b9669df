import { startMachine } from "./machine.ts";
import type { Host } from "./network.ts";

/** Two addresses in one /24. */
export interface PrivateNetwork {
  readonly gateway: string;
  readonly address: string;
}

/** Makes a machine that reaches the other hosts only through `gateway`, which masquerades it. */
export async function startBehindNat(
  gateway: Host,
  name: string,
  lan: PrivateNetwork,
): Promise<Host> {
  const machine = await startMachine(name);
  gateway.run(`ip link add lan type veth peer name eth0 netns ${machine.pid}`);
  gateway.run(`ip addr add ${lan.gateway}/24 dev lan`);
  gateway.run("ip link set lan up");
  gateway.run("tee /proc/sys/net/ipv4/ip_forward", "1");
  gateway.run(
    "nft -f -",
    `table ip nat {
      chain out {
        type nat hook postrouting priority srcnat
        oifname eth0 masquerade
      }
    }`,
  );
  machine.run(`ip addr add ${lan.address}/24 dev eth0`);
  machine.run("ip link set eth0 up");
  machine.run(`ip route add default via ${lan.gateway}`);
  return { ...machine, address: lan.address };
}

/** The host's firewall refuses every inbound connection to the peer port. */
export function refuseInbound(host: Host): void {
  host.run("nft -f -", rejecting("inbound", "input", "iifname eth0 tcp dport 8774"));
}

/** Resets the connections that the host has opened to peers, when they next carry a packet. */
export function resetOutbound(host: Host): void {
  const sockets = host.run("ss -Htn state established dport = :8774");
  const ports = [...sockets.matchAll(/:(\d+)\s+\S+:8774/g)].map(([, port]) => port).join(", ");
  host.run("nft -f -", rejecting("received", "input", `tcp dport { ${ports} }`));
  host.run("nft -f -", rejecting("sent", "output", `tcp sport { ${ports} }`));
}

function rejecting(table: string, hook: string, match: string): string {
  return `table ip ${table} {
    chain rules {
      type filter hook ${hook} priority 0
      ${match} tcp flags & rst == 0 reject with tcp reset
    }
  }`;
}
