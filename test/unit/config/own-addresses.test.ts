/** Goal: a machine's addresses are ranked by who can reach them. Method: examples. */
import { expect, test } from "vitest";

import { readOwnAddresses } from "../../../src/config/own-addresses.ts";
import { limits } from "../../../src/core/limits.ts";
import { rankAddresses } from "../../../src/core/membership/addresses.ts";

const at = (address: string, mac = "52:54:00:12:34:56") => ({ address, mac, internal: false });

function ranked(interfaces, tables: Record<string, string> = {}): readonly string[] {
  const own = readOwnAddresses(interfaces, (name) => tables[name] ?? "");
  return rankAddresses(own).map(({ host }) => host);
}

const routeOver = (name: string) => ({ route: `Iface\tDestination\t\n${name}\t00000000\t\n` });
const beforeVpn = (name: string, tables?: Record<string, string>) =>
  ranked({ [name]: [at("10.0.0.1")], tailscale0: [at("100.64.0.1")] }, tables)[0] === "10.0.0.1";

test.each(
  `docker0 docker_gwbridge br-3f9a1c07d2e4 podman1 cni-podman0 virbr0 lxdbr0 lxcbr0 incusbr0
   vboxnet0 cni0 flannel.1 kube-ipvs0 nodelocaldns cilium_host tunl0 vxlan.calico
   wireguard.cali`.split(/\s+/),
)("%s comes after a VPN", (name) => {
  expect(beforeVpn(name)).toBe(false);
});

test.each(["eth0", "br0", "br-lan", "br-ex", "vmbr0", "bond0.7", "ib0", "wlp3s0", "host0"])(
  "%s comes before a VPN",
  (name) => {
    expect(beforeVpn(name)).toBe(true);
  },
);

test.each(["veth0", "br-100"])("%s leads out if it has the default route", (name) => {
  expect(beforeVpn(name, routeOver(name))).toBe(true);
});

test("every kind has its place, whatever the kernel's order", () => {
  const interfaces = {
    lo: [at("::1"), at("127.0.0.1")],
    usb0: [at("169.254.3.1")],
    docker0: [at("fd17::1"), at("172.17.0.1")],
    wg0: [at("fd08::2"), at("10.8.0.2")],
    eth1: [at("10.0.0.1")],
    eth0: [at("2001:db8::1"), at("192.168.1.10")],
  };
  expect(ranked(interfaces, routeOver("eth0")).join(" ")).toBe(
    "192.168.1.10 10.0.0.1 10.8.0.2 2001:db8::1 fd08::2 172.17.0.1 fd17::1 169.254.3.1 127.0.0.1 ::1",
  );
});

test("networks with unknown names crowd out neither IPv6 nor a VPN with an unknown name", () => {
  const nets = Array.from({ length: 20 }, (_, net) => [`net${net}`, [at(`10.${net}.0.1`)]]);
  const interfaces = {
    ...Object.fromEntries(nets),
    eth0: [at("192.168.1.10"), at("2001:db8::1")],
    office: [at("10.88.0.2", "00:00:00:00:00:00")],
  };
  const all = ranked(interfaces, routeOver("eth0"));
  expect(all).toHaveLength(23);
  expect(all[0]).toBe("192.168.1.10");
  expect(all.slice(0, limits.peerAddressesMax).slice(-2)).toEqual(["10.88.0.2", "2001:db8::1"]);
});

test("a temporary IPv6 address gives way to a stable one, unless that is a bridge's", () => {
  const tables = { if_inet6: "20010db8000000000000000000000077 02 40 00 01 eth0\n" };
  const temporary = at("2001:db8::77");
  expect(ranked({ eth0: [temporary, at("2001:db8::1")] }, tables)).toEqual(["2001:db8::1"]);
  expect(ranked({ docker0: [at("fd17::1")], eth0: [temporary] }, tables)).toEqual([
    "2001:db8::77",
    "fd17::1",
  ]);
});
