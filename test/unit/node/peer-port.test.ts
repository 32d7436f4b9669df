/**
 * Goal: the default peer port fits the machine, and one that the user has set is left alone.
 * Method: resolved configs, and a probe that stands for a kernel without IPv6.
 */
import { hostname } from "node:os";

import { expect, test } from "vitest";

import type { NodeOptions } from "../../../src/contract/config/config.ts";
import { BlanketError } from "../../../src/core/errors.ts";
import type { NodeId } from "../../../src/core/ids.ts";
import { resolveConfig } from "../../../src/node/config/resolve-config.ts";
import { announcedHostName, withUsableFamilies } from "../../../src/node/peer-port.ts";
import { renamedNode, withSecondNode } from "../../../src/node/second-node.ts";
import { asTemporary } from "../../../src/node/temporary/temporary-node.ts";
import { freePort } from "../../support/node.ts";

const configOf = (flags: NodeOptions["flags"] = {}) =>
  resolveConfig({ flags, environment: { BLANKET_CONFIG: "/dev/null" } });
const withoutIpv6 = async (host: string) => (host === "::" ? new Error("EAFNOSUPPORT") : undefined);

test("without IPv6, the default is IPv4 alone, and an explicit [::] stays to fail", async () => {
  const { listen } = await withUsableFamilies(configOf(), withoutIpv6);
  expect(listen).toEqual(["/ip4/0.0.0.0/tcp/8774"]);
  const explicit = configOf({ listen: ["[::]:8774"] });
  expect(await withUsableFamilies(explicit, withoutIpv6)).toBe(explicit);
});

test("a temporary node takes a free port in each family", () => {
  const { listen } = asTemporary(configOf({ join: ["10.0.0.1:8774"] }));
  expect(listen).toEqual(["/ip4/0.0.0.0/tcp/0", "/ip6/::/tcp/0"]);
});

test("a printed command quotes an IPv6 address, which zsh would take for a pattern", () => {
  expect(renamedNode(configOf(), "abcd" as NodeId)).toContain(" --listen '[::]:8774' ");
});

test("a second node gets one port for both families", async () => {
  const port = await freePort();
  const given = configOf({ http: "0", listen: [`[::]:${port}`] });
  const config = await withUsableFamilies({ ...given, sources: configOf().sources });
  const error = await withSecondNode(new BlanketError("STORE_LOCKED", "locked."), config);
  expect(String(error).split(`:${port}`)).toHaveLength(config.listen.length + 1);
});

test("a node announces its host name unless its addresses are fixed", () => {
  const flags = [{}, { listen: ["127.0.0.1:0"] }, { advertise: ["10.0.0.1:1"] }];
  const names = flags.map((each) => announcedHostName(configOf(each)));
  expect(names).toEqual([hostname(), undefined, undefined]);
});
