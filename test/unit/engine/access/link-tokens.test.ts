/**
 * Goal: a token from a sign-in link ends on every node when its issuer's rights do, and only then.
 * Method: whole engines on doubles that share a clock and a network.
 */
import { expect, onTestFinished, test } from "vitest";

import { limits } from "../../../../src/core/limits.ts";
import { createManualClock } from "../../../doubles/manual-clock.ts";
import { createMemoryNetworks } from "../../../doubles/memory-network.ts";
import { createSeededRandom } from "../../../doubles/seeded-random.ts";
import { createEngineWorld } from "../../../support/engine-world.ts";
import { startGroupCluster } from "../../../support/group-cluster.ts";
import { backUp, restore } from "../backup/steps.ts";

const pat = { kind: "user", name: "pat", userId: 1_001 };
const admin = { scope: "admin", user: "pat" };
const limited = { scope: "submit", user: "pat", own: true };
const task = { type: "plain", environment: {}, tags: ["far"], files: [] };

async function signIn(control, caller, rights = admin) {
  const { code } = await control.createLink({ rights, caller, createdBy: "local" });
  return control.redeemLink(code);
}

async function start(...names: string[]) {
  const clock = createManualClock();
  const networks = createMemoryNetworks({ clock });
  const standings = Object.fromEntries(names.map((name) => [name, "holds"]));
  const worlds = [];
  for (const name of names) {
    const seeds = worlds.length > 0 ? [`/memory/${names[0]}`] : [];
    const logins = { isInPasswd: async () => true, standingOf: async () => standings[name] };
    const random = createSeededRandom(name.length);
    const world = await createEngineWorld({ nodeId: name, name, seeds }, (ports) => ({
      ...ports,
      clock,
      random,
      logins,
      network: networks.join(name),
    }));
    onTestFinished(() => world.dispose());
    worlds.push(world);
  }
  await clock.run(5_000);
  const soon = async (asked) => (await Promise.all([asked, clock.run(5_000)]))[0];
  const controls = worlds.map(({ engine }) => engine.control);
  const validAt = ({ token }) => controls.map((control) => control.bearerOf(token) !== undefined);
  return { clock, networks, standings, worlds, controls, soon, validAt };
}

test("is revoked with its issuer, also if a node that had not heard of that redeemed it", async () => {
  const { clock, networks, controls, soon, validAt } = await start("rabbit", "otter");
  const [rabbit, otter] = controls;
  const { id } = await soon(rabbit.createAccessToken({ scope: "admin", name: "ops" }, "local"));
  const early = await soon(signIn(otter, { kind: "token", id }));
  const other = await soon(signIn(otter, pat));
  networks.cut("rabbit", "otter");
  expect(await soon(rabbit.removeAccessToken("ops"))).toMatchObject({ linkTokens: [early.name] });
  const late = await soon(signIn(otter, { kind: "token", id }));
  expect(validAt(late)).toEqual([false, true]);
  networks.heal();
  await clock.run(60_000);
  for (const control of controls) expect(control.accessTokens()).toMatchObject([{ id: other.id }]);
});

test("its work is stopped with its issuer's, also after a sign-out", async () => {
  const { controls, soon } = await start("rabbit");
  const [rabbit] = controls;
  const { id } = await rabbit.createAccessToken({ scope: "admin", name: "ops" }, "local");
  const browser = await signIn(rabbit, { kind: "token", id });
  const submitted = (await rabbit.submit(task, browser.name)).task;
  await rabbit.signOut(browser.id);
  const stopped = await soon(rabbit.removeAccessToken("ops", "local"));
  expect(stopped.tasks).toEqual([submitted.id]);
  expect((await rabbit.find(submitted.id)).state).toBe("STOPPED");
});

test("follows its user's rights on the issuing node only, and outlasts a failed lookup", async () => {
  const { clock, standings, controls, soon, validAt } = await start("rabbit", "otter");
  const [rabbit, otter] = controls;
  const browsers = [await soon(signIn(rabbit, pat)), await soon(signIn(rabbit, pat, limited))];
  expect(otter.accessTokens()[0].issuer).toEqual({ user: "pat", node: "rabbit" });
  standings["otter"] = "lost";
  for (const [standing, isValid] of [
    ["unknown", true],
    ["lost", false],
  ]) {
    standings["rabbit"] = standing;
    await expect(signIn(rabbit, pat)).rejects.toMatchObject({ code: "LINK_INVALID" });
    await clock.run(5_100);
    expect(validAt(browsers[0])).toEqual([isValid, isValid]);
    await clock.run(30_000);
    expect(validAt(browsers[1])).toEqual([isValid, isValid]);
  }
});

test("is refused while its issuing node is down, and works again when that returns", async () => {
  const { clock, networks, controls, soon, validAt } = await start("rabbit", "otter");
  const [rabbit, otter] = controls;
  const { id } = await soon(rabbit.createAccessToken({ scope: "admin", name: "ops" }, "local"));
  const ofToken = await soon(signIn(rabbit, { kind: "token", id }));
  const ofUser = await soon(signIn(rabbit, pat));
  networks.cut("rabbit", "otter");
  await clock.run(60_000);
  const away = expect.objectContaining({ code: "NODE_AWAY" });
  expect(() => otter.bearerOf(ofUser.token)).toThrow(away);
  expect(rabbit.bearerOf(ofUser.token)).toBeDefined();
  expect(validAt(ofToken)).toEqual([true, true]);
  networks.heal();
  await clock.run(60_000);
  expect(validAt(ofUser)).toEqual([true, true]);
});

test("a sign-out leaves its tasks their rights, and a revocation takes them", async () => {
  const { controls, soon } = await start("rabbit");
  const [rabbit] = controls;
  const browser = await signIn(rabbit, pat, limited);
  const { rights } = rabbit.bearerOf(browser.token);
  const { id } = (await rabbit.submit({ ...task, rights }, browser.name)).task;
  await rabbit.signOut(browser.id);
  expect(rabbit.bearerOf(browser.token)).toBeUndefined();
  expect(rabbit.bearerOfTask(id)).toMatchObject({ own: true });
  await soon(rabbit.removeAccessToken(browser.id, "local"));
  expect(() => rabbit.bearerOfTask(id)).toThrow(expect.objectContaining({ code: "TOKEN_INVALID" }));
});

test("signing in and out cannot use up the cluster's tokens", async () => {
  const [rabbit] = (await start("rabbit")).controls;
  for (let count = 0; count < limits.ownerSignInsMax; count += 1)
    await rabbit.signOut((await signIn(rabbit, pat, limited)).id);
  await expect(signIn(rabbit, pat, limited)).rejects.toMatchObject({ code: "QUEUE_FULL" });
});

test("without a stored issuer, it follows the token that had the name at the time", async () => {
  const { clock, networks, worlds, controls } = await start("rabbit");
  const [rabbit] = controls;
  async function storeOld(createdBy: string) {
    await clock.run(1_000);
    const made = await rabbit.createAccessToken({ ...admin, fromLink: true }, createdBy);
    await clock.run(1_000);
    return made;
  }
  const first = await rabbit.createAccessToken({ scope: "admin", name: "ops" }, "local");
  const orphan = await storeOld("ops");
  const stored = await worlds[0].store.get("token", orphan.id);
  await rabbit.removeAccessToken(first.id);
  await rabbit.createAccessToken({ scope: "admin", name: "ops" }, "local");
  await storeOld("ops");
  await storeOld("local");
  // An older release revokes only the issuer.
  await worlds[0].store.write([{ kind: "put", table: "token", key: orphan.id, value: stored }]);
  networks.crash("rabbit");
  const { control } = (await worlds[0].restart()).engine;
  await clock.run(100);
  expect(control.accessTokens().map(({ issuer }) => issuer)).toEqual([
    undefined,
    { token: "ops" },
    { user: "pat" },
  ]);
});

test("ends with the node that watches its user, in a restore or by a removal", async () => {
  const source = await startGroupCluster(["rabbit"]);
  await source.at((control) => signIn(control, pat));
  const target = await startGroupCluster(["heron"]);
  await restore(target, await backUp(source));
  expect(await target.at(async (control) => control.accessTokens())).toEqual([]);

  const { clock, networks, worlds, controls, soon } = await start("rabbit", "otter", "mongoose");
  await soon(signIn(controls[1], pat));
  worlds[1].kill();
  networks.crash("otter");
  await clock.run(60_000);
  expect(controls[0].accessTokens()).toHaveLength(1);
  await soon(controls[0].removeNode("otter"));
  await clock.run(30_000);
  expect(controls[0].accessTokens()).toEqual([]);
});
