import { readFileSync } from "node:fs";
import { hostname, networkInterfaces } from "node:os";

import { isLoopback, showPeerAddress } from "../../../contract/config/peer-address.ts";
import { orUndefined } from "../../../core/errors.ts";

interface Machine {
  readonly name: string;
  readonly interfaces: ReturnType<typeof networkInterfaces>;
  /** The text of /proc/net/route. */
  readonly routes: string;
}

/** Bridges of containers and virtual machines, and VPNs. */
const virtualInterface = /^(docker|br-|podman|cni|virbr|lx[cd]br|tun|wg|tailscale|zt)/;

export function readMachine(): Machine {
  return {
    name: hostname(),
    interfaces: orUndefined(networkInterfaces) ?? {},
    routes: orUndefined(() => readFileSync("/proc/net/route", "utf8")) ?? "",
  };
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

function lanAddress({ interfaces, routes }: Machine): string | undefined {
  const all = Object.entries(interfaces).flatMap(([name, addresses = []]) =>
    addresses
      .filter(({ family, internal }) => family === "IPv4" && !internal)
      .map(({ address }) => ({ name, address })),
  );
  const physical = all.filter(({ name }) => !virtualInterface.test(name));
  const withDefaultRoute = physical.find(({ name }) => routes.includes(`\n${name}\t00000000\t`));
  return (withDefaultRoute ?? physical[0] ?? all[0])?.address;
}
