/**
 * Goal: beside a service, errors lead to its config file and not to a second node.
 * Method: a real unit and config file in a temporary home.
 */
import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";

import { expect, test } from "vitest";

import { explainDown } from "../../../../src/cli/doctor/explain-down.ts";
import { renderUnit } from "../../../../src/cli/service/unit-file.ts";
import { unreachable } from "../../../../src/client/failures.ts";
import { BlanketError } from "../../../../src/core/errors.ts";
import { resolveConfig } from "../../../../src/node/config/resolve-config.ts";
import { withSecondNode } from "../../../../src/node/second-node.ts";
import { tempDirectory } from "../../../support/temp-directory.ts";

async function install(toml: string) {
  const home = await tempDirectory();
  const units = join(home, ".config/systemd/user");
  const configFile = join(home, '100% "mine".toml');
  mkdirSync(units, { recursive: true });
  writeFileSync(configFile, toml);
  const unit = renderUnit({ launcher: "/bin/blanket", searchPath: [], inherited: {}, configFile });
  writeFileSync(join(units, "blanket.service"), unit);
  return { HOME: home, BLANKET_LISTEN: "127.0.0.1:0" };
}

const refused = (url: string) =>
  unreachable(url, Object.assign(new Error("refused"), { code: "ECONNREFUSED" }));

test.each([
  ["[retention]\nhttp = 1", /toml:2:1: .*move it above the first table.*--user restart blanket/],
  ["name = rabbit", /toml:1:.*in quotes/],
  ['tls_key = "key.pem"', /TLS needs both/],
  ["", /Start the service/],
])("doctor explains why a node with %j is down", async (toml, message) => {
  expect(await explainDown(refused("http://127.0.0.1:1"), await install(toml))).toMatchObject({
    code: "NODE_UNREACHABLE",
    message: expect.stringMatching(message),
  });
});

test("doctor does not blame this machine's config for another's node", async () => {
  const error = refused("http://otter.example:8773");
  expect(await explainDown(error, await install("slot = 1"))).toBe(error);
});

test.each([
  [{ http: "8783" }, /`http = "127.0.0.1:8783"` at the top of .*100% "mine".toml.*restart blanket/],
  [{ http: "0", name: "second" }, /to start a second node/],
])("a node with the flags %j gets advice", async (flags, message) => {
  const options = { flags, environment: await install("") };
  const config = resolveConfig({ ...options, flags: { ...flags, config: "/dev/null" } });
  const error = await withSecondNode(new BlanketError("STORE_LOCKED", "locked"), config, options);
  expect(error).toMatchObject({ message: expect.stringMatching(message) });
});
