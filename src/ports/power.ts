import type { WiredInterface } from "../core/membership/member.ts";

/** Keeps this machine from sleeping until it is released, or until the node's process ends. */
export interface SleepInhibitor {
  /** False once it is released or lost. */
  isHeld(): boolean;
  release(): void;
}

/** Wakes other machines, and keeps this one awake. Nothing here suspends a machine. */
export interface Power {
  wiredInterfaces(): readonly WiredInterface[];
  /** Whether this machine has an address in the subnet of the other's interface. */
  readonly isOnSubnetOf: (other: WiredInterface) => boolean;
  /** Broadcasts one Wake-on-LAN packet on that subnet. */
  sendMagicPacket(other: WiredInterface): Promise<void>;
  /** Absent on a machine without systemd. Rejects with the reason if logind refuses. */
  readonly inhibitSleep?: () => Promise<SleepInhibitor>;
}
