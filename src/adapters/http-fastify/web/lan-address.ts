import { hostname } from "node:os";

import { readOwnAddresses } from "../../../config/own-addresses.ts";
import { showPeerAddress } from "../../../contract/config/peer-address.ts";
import {
  isIpv4,
  isLoopback,
  type OwnAddress,
  rankAddresses,
} from "../../../core/membership/addresses.ts";

interface Machine {
  readonly name: string;
  readonly addresses: readonly OwnAddress[];
}

export function readMachine(): Machine {
  return { name: hostname(), addresses: readOwnAddresses() };
}

/** Phones rarely resolve a machine's name, so it is used only if a certificate needs it. */
export function lanUrl(
  { address, port }: { readonly address: string; readonly port: number },
  hasTls: boolean,
  machine: Machine,
): string {
  let host = address;
  if (hasTls && !isLoopback(address)) host = machine.name;
  else if (address === "0.0.0.0" || address === "::") host = lanAddress(machine) ?? machine.name;
  return `${hasTls ? "https" : "http"}://${showPeerAddress({ host, port })}`;
}

function lanAddress({ addresses }: Machine): string | undefined {
  return rankAddresses(addresses).find(({ host }) => isIpv4(host) && !isLoopback(host))?.host;
}
