/**
 * Goal: whom to join can be said in every form that people have at hand, and no mistake in it is
 * answered with the secret.
 * Method: resolveConfig with words, files and variables; tokens that were made here.
 */
import { writeFileSync } from "node:fs";
import { join } from "node:path";

import { beforeEach, describe, expect, test } from "vitest";

import type { NodeFlags, NodeOptions } from "../../../../src/contract/config/config.ts";
import { formatJoinToken } from "../../../../src/contract/config/join-token.ts";
import { hexOf } from "../../../../src/core/ids.ts";
import { resolveConfig } from "../../../../src/node/config/resolve-config.ts";
import { shownConfig } from "../../../../src/node/config/shown-config.ts";
import { sha256 } from "../../../../src/node/sha256.ts";
import { tempDirectory } from "../../../support/temp-directory.ts";

const secret = new Uint8Array(32).fill(7);
const otter = "/ip4/10.0.0.1/tcp/8774";
const token = formatJoinToken(sha256, { secret, addresses: [otter] });
const foreign = formatJoinToken(sha256, { secret: secret.toReversed().fill(8), addresses: [] });

let here: string;
beforeEach(async () => {
  here = await tempDirectory();
});

function resolved(flags: NodeFlags, environment: NodeOptions["environment"] = {}) {
  const machine = {
    hostName: "rabbit",
    cpuCount: 1,
    homeDirectory: "/nowhere",
    currentDirectory: here,
    systemDirectory: "/nowhere",
    userId: 0,
  };
  return resolveConfig({ flags, environment }, machine);
}

function file(name: string, text: string): string {
  writeFileSync(join(here, name), text);
  return name;
}

describe("--join", () => {
  test("takes tokens, addresses and files with any of these, each address once", () => {
    const name = file("seeds", `${token}\n  hare:8774\n`);
    expect(resolved({ join: [token] }).join).toEqual({ secret, addresses: [otter] });
    expect(resolved({ join: ["10.0.0.1:8774", `@${name}`] }).join).toEqual({
      secret,
      addresses: [otter, "/dns/hare/tcp/8774"],
    });
  });

  test("comes from the environment and the file, too", () => {
    expect(resolved({}, { BLANKET_JOIN: `${token},hare:1` }).join.addresses).toHaveLength(2);
    file("seeds", token);
    const config = file("node.toml", 'join = ["@seeds"]\n');
    expect(resolved({ config }).join).toEqual({ secret, addresses: [otter] });
  });

  test.each([
    [[token.slice(0, -3)], "has a damaged join token; copy the whole line"],
    [["otter"], "is neither a join token nor an address; use the output of `blanket token`"],
    [[token.slice(3)], "is neither a join token"],
    [["otter:0x"], "is neither a join token"],
    [["-"], "is neither a join token"],
    [["@nowhere"], /^--join refers to the file .*nowhere, which does not exist\.$/],
    [["@empty"], "is empty; use the join token that `blanket token` prints"],
    [[token, foreign], "has join tokens for different clusters"],
  ])("%j is refused, and not repeated", (words, sentence) => {
    file("empty", "\n");
    const refused = () => resolved({ join: words });
    expect(refused).toThrow(expect.objectContaining({ code: "CONFIG_INVALID" }));
    expect(refused).toThrow(sentence);
    expect(refused).not.toThrow(token.slice(20, 40));
  });
});

describe("a secret beside the address", () => {
  test("comes from a file or a variable, by a flag, the environment or the file", () => {
    const digits = hexOf(secret);
    const name = file("secret", `${digits}\n`);
    const config = file("node.toml", 'secret_file = "secret"\n');
    expect(resolved({ secretFile: name }).secret).toEqual(secret);
    expect(resolved({}, { BLANKET_SECRET: digits }).secret).toEqual(secret);
    expect(resolved({}, { BLANKET_SECRET_FILE: name }).secret).toEqual(secret);
    expect(resolved({ config }).secret).toEqual(secret);
    expect(resolved({}).secret).toBeUndefined();
  });

  test("that is none is refused, and not repeated", () => {
    const refused = () => resolved({}, { BLANKET_SECRET: "tiger" });
    expect(refused).toThrow(
      "BLANKET_SECRET does not contain a valid cluster secret; use 64 hexadecimal digits",
    );
    expect(refused).not.toThrow("tiger");
    expect(() => resolved({ secretFile: "nowhere" })).toThrow("which does not exist");
  });
});

test("/config/ says that there is a secret, and not which", () => {
  const config = resolved({ join: [token] }, { BLANKET_SECRET: hexOf(secret) });
  expect(shownConfig(config)).toMatchObject({ join: [otter], secret: "***" });
  expect(shownConfig(resolved({}))).toMatchObject({ join: [], secret: null });
  const shown = JSON.stringify(shownConfig(config));
  for (const trace of [hexOf(secret), token, "7,7", '"0":7']) expect(shown).not.toContain(trace);
});
