import { spawn } from "node:child_process";
import { createSocket } from "node:dgram";
import { once } from "node:events";
import { BlockList, isIPv4 } from "node:net";
import { type NetworkInterfaceInfo, networkInterfaces, userInfo } from "node:os";

import { hasSystemd } from "../../config/logind.ts";
import { wiredInterfaces } from "../../config/wired-interfaces.ts";
import { orUndefined } from "../../core/errors.ts";
import type { WiredInterface } from "../../core/membership/member.ts";
import type { Power, SleepInhibitor } from "../../ports/power.ts";
import { findPolkitRuleFile } from "./polkit.ts";

/** The usual port. A network card looks only at the payload. */
const discardPort = 9;

export function createLinuxPower(): Power {
  return {
    wiredInterfaces: () => wiredInterfaces(),
    isOnSubnetOf: (other) => ownAddressNear(other) !== undefined,
    sendMagicPacket,
    ...(hasSystemd() && { inhibitSleep }),
  };
}

/** An own address whose subnet has the other's, so that a peer cannot aim a packet elsewhere. */
function ownAddressNear({ cidr }: WiredInterface): NetworkInterfaceInfo | undefined {
  const [address = ""] = cidr.split("/");
  if (!isIPv4(address)) return undefined;
  return Object.values(orUndefined(networkInterfaces) ?? {})
    .flatMap((addresses) => addresses ?? [])
    .find((own) => {
      if (own.family !== "IPv4" || own.internal || own.cidr === null) return false;
      const subnet = new BlockList();
      subnet.addSubnet(own.address, Number(own.cidr.split("/")[1]));
      return subnet.check(address);
    });
}

/** Six bytes of 0xff, and then the hardware address 16 times. */
function magicPacket(mac: string): Buffer {
  if (!/^[\da-f]{2}(?::[\da-f]{2}){5}$/.test(mac)) throw new Error(`${mac} is no hardware address`);
  return Buffer.from("ff".repeat(6) + mac.replaceAll(":", "").repeat(16), "hex");
}

async function sendMagicPacket(other: WiredInterface): Promise<void> {
  const packet = magicPacket(other.mac);
  const own = ownAddressNear(other);
  if (own === undefined) throw new Error(`this machine is not on the subnet of ${other.cidr}`);
  // 255.255.255.255 would follow the default route, which may be a VPN.
  const mask = own.netmask.split(".").map(Number);
  const bytes = own.address.split(".").map((byte, at) => Number(byte) | (255 - (mask[at] ?? 0)));
  const socket = createSocket("udp4");
  try {
    await once(socket.bind(0, own.address), "listening");
    socket.setBroadcast(true);
    await new Promise<void>((resolve, reject) => {
      socket.send(packet, discardPort, bytes.join("."), (error) =>
        error ? reject(error) : resolve(),
      );
    });
  } finally {
    socket.close();
  }
}

/** Only this machine can tell `doctor` which format of rules its polkit reads. */
async function inhibitSleep(): Promise<SleepInhibitor> {
  try {
    return await takeInhibitor();
  } catch (error) {
    const file = await findPolkitRuleFile();
    if (file === undefined || !(error instanceof Error)) throw error;
    throw new Error(`${error.message}, and the rule file for its polkit is ${file}`, {
      cause: error,
    });
  }
}

/**
 * The shell starts once the lock is taken, and ends with its stdin, so a crash releases the lock.
 * It does not inhibit `idle`, which would keep some desktops from locking the screen.
 */
function takeInhibitor(): Promise<SleepInhibitor> {
  const lock = ["--what=sleep", "--mode=block", "--who=Blanket", "--why=A task is running"];
  const child = spawn("systemd-inhibit", [...lock, "/bin/sh", "-c", "echo; read -r line"]);
  const release = (): void => void child.stdin.destroy();
  let stderr = "";
  child.stderr.setEncoding("utf8").on("data", (text: string) => (stderr += text));
  return new Promise((resolve, reject) => {
    child.stdout.once("data", () => resolve({ isHeld: () => !child.stdin.destroyed, release }));
    child.once("error", reject);
    child.once("close", () => {
      const user = orUndefined(() => userInfo().username) ?? process.getuid?.();
      reject(
        new Error(`systemd-inhibit fails for the user ${user} (${stderr.trim().split("\n")[0]})`),
      );
    });
  });
}
