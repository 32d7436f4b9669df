import { expect, test } from "vitest";

import { lanUrl } from "../../../../src/adapters/http-fastify/web/lan-address.ts";
import { readOwnAddresses } from "../../../../src/config/own-addresses.ts";

const at = (address) => [{ address, family: "IPv4", internal: false }];
const interfaces = { wg0: at("10.8.0.2"), eth1: at("10.0.0.1"), wlan0: at("192.168.1.20") };
const route = "Iface\tDestination\t\nwg0\t00000000\t\neth1\t0000000A\t\nwlan0\t00000000\t\n";
const machine = {
  name: "rabbit",
  addresses: readOwnAddresses(interfaces, (table) => (table === "route" ? route : "")),
};

test.each([
  ["0.0.0.0", false, "http://192.168.1.20:8773"],
  ["::", false, "http://192.168.1.20:8773"],
  ["fd00::2", false, "http://[fd00::2]:8773"],
  ["0.0.0.0", true, "https://rabbit:8773"],
  ["127.0.0.1", true, "https://127.0.0.1:8773"],
])("a node on %s with TLS %s is at %s", (address, hasTls, url) => {
  expect(lanUrl({ address, port: 8773 }, hasTls, machine)).toBe(url);
});
