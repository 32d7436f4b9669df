/** Who gets a sign-in link, and what it gives. Uses a whole engine behind REST. */
import { expect, onTestFinished, test } from "vitest";

import { chooseAddress } from "../../../src/cli/web/link.ts";
import { linkCaller } from "../../../src/core/access/sign-in-link.ts";
import { createEngineWorld } from "../../support/engine-world.ts";
import { serveRest } from "../../support/rest.ts";

const dayMs = 86_400_000;
const phone = { "x-forwarded-for": "192.0.2.7" };
const bearer = (token) => ({ ...phone, authorization: `Bearer ${token}` });
const refused = { code: "SCOPE_EXCEEDED" };
const invalid = { code: "LINK_INVALID" };

async function start(options = {}, engineOptions = {}) {
  const world = await createEngineWorld(engineOptions);
  const served = await serveRest({ ...world, control: world.engine.control }, options);
  onTestFinished(async () => {
    await served.stop();
    await world.dispose();
  });
  async function ask(route, headers = {}, body?) {
    const [method, path] = route.split(" ");
    return (await served.ask(method, path, { headers, body: JSON.stringify(body) })).json();
  }
  const link = (headers = {}) => ask("POST /token/link", headers);
  const redeem = ({ code }) => ask("POST /token/redeem", phone, { code });
  const holder = async (fields) => bearer((await ask("POST /token/", {}, fields)).token);
  const signIn = async (headers = {}) => bearer((await redeem(await link(headers))).token);
  return { ...world, url: served.url, ask, link, redeem, holder, signIn };
}

test("works once, stays out of logs, and gives a token that can be revoked", async () => {
  const { ask, link, redeem, log } = await start();
  const made = await link();
  expect(await redeem({ code: made.id })).toMatchObject(invalid);
  const answers = await Promise.all([redeem(made), redeem(made)]);
  expect(answers.filter(({ code }) => code)).toMatchObject([invalid]);
  const { name, token } = answers.find(({ code }) => !code);
  expect(await ask("GET /whoami", bearer(token))).toEqual({ ...(await ask("GET /whoami")), name });
  expect(await ask("GET /token/")).toMatchObject([
    { name, fromLink: true, expiresAt: made.tokenExpiresAt },
  ]);
  const logged = JSON.stringify(log.entries);
  expect(logged.match(/POST \/token\/redeem/g)).toHaveLength(1);
  for (const secret of [made.code, token]) expect(logged).not.toContain(secret);
  await ask(`DELETE /token/${name}`);
  expect(await ask("GET /whoami", bearer(token))).toMatchObject({ code: "TOKEN_INVALID" });
});

test("refuses other tokens, tasks, --insecure callers and unknown users", async () => {
  const { link, holder, submit } = await start({ insecure: true });
  expect(await link(phone)).toMatchObject({ code: "CALLER_FOREIGN" });
  for (const fields of [{}, { scope: "read" }, { own: true }, { types: ["plain"] }])
    expect(await link(await holder({ scope: "submit", ...fields }))).toMatchObject(refused);
  const task = { "blanket-task": (await submit({})).id };
  expect(await link(task)).toMatchObject(refused);
  expect(await link({ ...task, ...(await holder({ scope: "admin" })) })).toMatchObject(refused);
  expect(() => linkCaller(undefined, undefined, false)).toThrow("Unix user");
});

test("gives a person a token of their account, with their limits", async () => {
  const owners = { nodeUserId: 0 };
  const local = {
    mode: "owner",
    token: "blanket_local_0",
    owners,
    accounts: { isListed: () => true, owners },
    userOf: async () => ({ userId: 1_001, name: "ada", groupIds: [] }),
  };
  const { ask, link, signIn, clock } = await start({ local }, { hasAccounts: true });
  await clock.run(5_000);
  const ada = await signIn();
  expect(await ask("GET /whoami", ada)).toMatchObject({
    scope: "submit",
    owner: "ada",
    account: "ada",
    own: true,
    maxPriority: 0,
  });
  expect(await link(ada)).toMatchObject(refused);
  expect(await ask("POST /token/sign-out", ada)).toEqual({ revoked: true, untold: [] });
  expect(await ask("GET /whoami", ada)).toMatchObject({ code: "TOKEN_INVALID" });
});

test("tells the holder of an account's token what they can do", async () => {
  const { ask, link, holder, clock } = await start({}, { hasAccounts: true });
  await clock.run(5_000);
  const bob = await holder({ scope: "submit", account: "bob" });
  expect((await link(bob)).error).toContain("ssh://bob@HOST");
  expect((await ask("GET /token/", bob)).error).not.toContain("token create");
});

test("a sign-out revokes only a link's token, and revoking its issuer names it", async () => {
  const { ask, holder, signIn } = await start();
  const ops = await holder({ scope: "admin", name: "ops" });
  const [gone, kept] = [await signIn(ops), await signIn(ops)];
  for (const headers of [ops, {}])
    expect(await ask("POST /token/sign-out", headers)).toMatchObject({ revoked: false });
  await ask("POST /token/sign-out", gone);
  const { name } = await ask("GET /whoami", kept);
  expect(await ask("GET /token/")).toMatchObject([
    { name: "ops" },
    { name, issuer: { token: "ops" } },
  ]);
  expect(await ask("DELETE /token/ops")).toMatchObject({ linkTokens: [name] });
  expect(await ask("GET /whoami", kept)).toMatchObject({ code: "TOKEN_INVALID" });
});

test("ends after five minutes by either clock, and at a restart", async () => {
  const { link, redeem, clock, restart } = await start();
  const [early, late] = [await link(), await link()];
  clock.jump(299_999);
  expect(await redeem(early)).toHaveProperty("token");
  clock.jump(1);
  expect(await redeem(late)).toMatchObject(invalid);
  const setBack = await link();
  clock.jump(-dayMs);
  clock.advance(300_000);
  expect(await redeem(setBack)).toMatchObject(invalid);
  const { code } = await link();
  await expect((await restart()).engine.control.redeemLink(code)).rejects.toMatchObject(invalid);
});

test("its token expires, at the latest with the caller's, and cannot renew itself", async () => {
  const { ask, link, redeem, holder, signIn, clock } = await start();
  const unused = await link(await holder({ scope: "admin", name: "leaver" }));
  await ask("DELETE /token/leaver");
  expect(await redeem(unused)).toMatchObject(invalid);
  const short = await signIn(await holder({ scope: "admin", expires: "1d" }));
  const long = await signIn();
  expect(await link(long)).toMatchObject(refused);
  expect(await ask("POST /token/", long, { scope: "admin" })).toMatchObject(refused);
  for (const [browser, days] of [
    [short, 1],
    [long, 29],
  ]) {
    expect(await ask("GET /whoami", browser)).toMatchObject({ scope: "admin" });
    clock.jump(days * dayMs);
    expect(await ask("GET /whoami", browser)).toMatchObject({ code: "TOKEN_INVALID" });
  }
});

test("bounds each person's links and tokens", async () => {
  const { link, redeem, holder, signIn } = await start();
  const others = await link(await holder({ scope: "admin" }));
  for (let count = 0; count < 19; count += 1) await signIn();
  const oldest = await link();
  const links = await Promise.all(Array.from({ length: 5 }, () => link()));
  expect(await redeem(oldest)).toMatchObject(invalid);
  const answers = await Promise.all(links.map(redeem));
  expect(answers.filter(({ code }) => code === "QUEUE_FULL")).toHaveLength(4);
  expect(await link()).toMatchObject({ code: "QUEUE_FULL" });
  expect(await redeem(others)).toHaveProperty("token");
});

test("works only on its node, and has web_url only if that leads there", async () => {
  const otter = await start();
  const rabbit = await start({ webUrl: otter.url });
  const link = await rabbit.link();
  expect(await otter.redeem(link)).toMatchObject(invalid);
  const { base, warnings } = await chooseAddress(link, "ssh://rabbit");
  expect(base).toBe(rabbit.url);
  expect(warnings.join()).toMatch(/web install.*web_url.*http = "0.0.0.0:\d+".*ssh -L/);
  const proxy = "https://proxy.example/blanket";
  expect((await chooseAddress(link, proxy)).base).toBe(proxy);
  expect((await chooseAddress({ ...link, webUrl: rabbit.url }, proxy)).base).toBe(rabbit.url);
  expect(await rabbit.redeem(link)).toHaveProperty("token");
});
