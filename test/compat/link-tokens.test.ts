/** Nodes of the release learn that a link's token is revoked, although they know of no issuers. */
import { expect, onTestFinished, test } from "vitest";

import { startTestCluster } from "../support/cluster.ts";
import { current, release, runCli, withinMs } from "./support/builds.ts";
import { call, callAs, createToken } from "./support/requests.ts";

const poll = { timeout: withinMs };

async function signIn(node, issuer: string) {
  const { code } = (await callAs(issuer, node, "POST", "/token/link")).body;
  return call<{ name: string; token: string }>(node, "POST", "/token/redeem", { code });
}

test("revoking a token on either version revokes those from its links on both", async () => {
  const nodes = await startTestCluster([
    { name: "rabbit", program: [release.launcher] },
    { name: "otter", program: [current.launcher] },
    { name: "badger", program: [release.launcher] },
  ]);
  onTestFinished(() => Promise.all(nodes.map((node) => node.dispose())));
  const [rabbit, otter] = nodes;
  const statuses = ({ token }) =>
    Promise.all(nodes.map(async (node) => (await callAs(token, node, "GET", "/whoami")).status));

  for (const revoker of [rabbit, otter]) {
    const ops = await createToken(revoker, { name: "ops", scope: "admin" });
    await expect.poll(() => statuses({ token: ops }), poll).toEqual([200, 200, 200]);
    const browsers = [await signIn(rabbit, ops), await signIn(otter, ops)];
    const leaver = await signIn(rabbit, ops);
    await callAs(leaver.token, otter, "POST", "/token/sign-out");
    expect(await statuses(leaver)).toEqual([401, 401, 401]);
    for (const browser of browsers) expect(await statuses(browser)).toEqual([200, 200, 200]);

    const { out } = await runCli(current, ["token", "rm", "ops", "--url", revoker.url]);
    for (const browser of browsers) {
      expect(out.includes(browser.name)).toBe(revoker === otter);
      await expect.poll(() => statuses(browser), poll).toEqual([401, 401, 401]);
    }
  }
});
