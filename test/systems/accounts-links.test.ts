/**
 * Goal: a browser loses its rights when the Unix user who signed it in does.
 * Method: a real root node, whose user database the test edits, and curl as real users.
 *
 * @module-tag smoke
 */
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";

import { afterAll, beforeAll, describe, expect, it } from "vitest";

import { createCli } from "../support/cli.ts";
import { skipUnless } from "../support/needs.ts";
import { canRun } from "../support/systems/box.ts";
import { startSharedNode, type Who } from "../support/systems/shared-node.ts";

const poll = { timeout: 90_000, interval: 500 };
let lab: Awaited<ReturnType<typeof startSharedNode>>;

const link = (user: Who["user"]) => lab.ask({ user }, "POST /token/link", {});
const redeem = ({ code }) => lab.call({ user: "guest" }, "POST /token/redeem", { code });
const signIn = async (user: Who["user"]) => JSON.parse((await redeem(await link(user))).text);
const statusOf = async ({ token }) =>
  (await lab.call({ user: "guest", token }, "GET /whoami")).status;

function edit(database: string, from: string | RegExp, to: string): void {
  const path = join(lab.directory, database);
  writeFileSync(path, readFileSync(path, "utf8").replace(from, to));
}

describe("with accounts", () => {
  skipUnless(canRun("curl"), "a box and curl");
  beforeAll(async () => {
    lab = await startSharedNode({});
  });
  afterAll(() => lab?.stop());

  it("revokes the link tokens of a former admin, a former member and a deleted user", async () => {
    const [root, boss, alice, bob] = await Promise.all(
      ["root", "boss", "alice", "bob"].map(signIn),
    );
    const unused = await link("boss");
    expect(await createCli(lab.node.url).output("token", "ls")).toContain("boss on rabbit");

    edit("group", "bosses:x:4001:boss", "bosses:x:4001:");
    await expect.poll(() => statusOf(boss), poll).toBe(401);
    expect((await redeem(unused)).status).toBe(410);
    expect(await Promise.all([root, alice, bob].map(statusOf))).toEqual([200, 200, 200]);

    edit("group", ",alice", "");
    edit("passwd", /^bob:.*\n/m, "");
    await expect.poll(() => Promise.all([alice, bob].map(statusOf)), poll).toEqual([401, 401]);
    expect(await statusOf(root)).toBe(200);
  });
});
