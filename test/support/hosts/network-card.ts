import { spawn } from "node:child_process";
import { once } from "node:events";
import { createInterface } from "node:readline";

import type { Machines, SystemdMachine } from "./systemd-machines.ts";

const listener = `
const socket = require("node:dgram").createSocket("udp4");
socket.on("message", (packet) => console.log(packet.toString("hex")));
socket.bind(9, "10.77.0.255", () => console.log("listening"));
`;

/** Plays the card of a machine: it listens on the test's bridge, and acts on that card's packet. */
export async function startNetworkCard(
  { network }: Machines<readonly string[]>,
  of: SystemdMachine,
) {
  const mac = /link\/ether (\S+)/.exec(of.host.run("ip link show eth0"))[1];
  const magic = "ff".repeat(6) + mac.replaceAll(":", "").repeat(16);
  network.router.run("ip address add 10.77.0.254/24 dev bridge");
  const child = spawn("nsenter", [...network.router.enter, process.execPath, "-e", listener]);
  const lines = createInterface({ input: child.stdout });
  await once(lines, "line");
  const packets: string[] = [];
  let onMagic: (() => void) | undefined;
  lines.on("line", (line) => {
    packets.push(line === magic ? "magic" : line);
    if (line === magic) onMagic?.();
  });
  return {
    mac,
    packets,
    /** Resolves once a packet has come and `wake` has run. */
    async arm(wake: () => unknown): Promise<void> {
      await new Promise<void>((resolve) => (onMagic = resolve));
      await wake();
    },
    stop: () => void child.kill(),
  };
}
