import { expect, test } from "vitest";

import { createNodeCipher } from "../../../../src/adapters/cipher-node/cipher-node.ts";
import { secretFault, verifyDelivery } from "../../../../src/core/hook/verify.ts";
import { schemes } from "../../../../src/core/task-type/hook-table.ts";
import { createSeededRandom } from "../../../doubles/seeded-random.ts";

const signer = createNodeCipher({ random: createSeededRandom(1) }, () => []);
const now = 1_614_265_330_000;

// The example values that GitHub and Standard Webhooks publish. Gitea sends GitHub's digest.
const digest = "757107ea0eb2509fc211221cce984b8a37570b6d7586c22c46f4379c8b043e17";
const hello = { secret: "It's a Secret to Everybody", body: "Hello, World!" };
const examples = {
  github: { ...hello, headers: { "x-hub-signature-256": `sha256=${digest}` } },
  gitea: { ...hello, headers: { "x-gitea-signature": digest } },
  gitlab: { ...hello, headers: { "x-gitlab-token": hello.secret } },
  token: { ...hello, headers: { authorization: `Bearer ${hello.secret}` } },
  standard: {
    secret: "whsec_MfKQ9r8GKYqrTwjUPD8ILPZIo2LaLaSw",
    body: '{"test": 2432232314}',
    headers: {
      "webhook-id": "msg_p5jXN8AQM9LWM0D4loKWxJek",
      "webhook-timestamp": "1614265330",
      "webhook-signature": "v1,g0hM9SsE+OTPJTGt/tmIKtSyZlE3uFJELVlNIOLJ1OE=",
    },
  },
};

function verify(scheme: string, changes = {}, more = {}) {
  const { body, headers, ...rest } = { signer, now, ...examples[scheme], ...changes };
  const request = { body: new TextEncoder().encode(body), headers: { ...headers, ...more } };
  return verifyDelivery(scheme, { ...rest, ...request });
}

test.each(schemes)("%s accepts its example, and no other secret or header", (scheme) => {
  expect(verify(scheme).kind).toBe("verified");
  expect(verify(scheme, { secret: "b3RoZXI=" }).kind).toBe("rejected");
  for (const [name, value] of Object.entries(examples[scheme].headers)) {
    for (const wrong of [undefined, "", value.slice(0, -1), `${value}0`]) {
      expect(verify(scheme, {}, { [name]: wrong }).kind).toBe("rejected");
    }
  }
});

test.each(["github", "gitea", "standard"])("%s trusts only what is signed", (scheme) => {
  expect(verify(scheme, { body: `${examples[scheme].body}\n` }).kind).toBe("rejected");
  const ids = { "x-github-delivery": "2", "x-gitea-delivery": "2", "idempotency-key": "2" };
  expect(verify(scheme, {}, ids)).toEqual(verify(scheme));
});

test("Gitea signs a form's field, so the form may have no other", () => {
  const body = "payload=Hello%2C+World%21";
  expect(verify("gitea", { body })).toEqual(verify("gitea"));
  expect(verify("gitea", { body: `${body}&payload=other` }).kind).toBe("rejected");
});

test("standard takes the names that Svix gives its headers", () => {
  const own = Object.entries(examples.standard.headers);
  const headers = Object.fromEntries(own.map(([name, v]) => [name.replace("webhook", "svix"), v]));
  expect(verify("standard", { headers })).toEqual(verify("standard"));
  expect(verify("standard", { headers }, { "svix-id": "other" }).kind).toBe("rejected");
});

test("standard checks the time, and takes one of several signatures", () => {
  const kinds = [-301, -300, 300, 301].map((s) => verify("standard", { now: now + s * 1e3 }).kind);
  expect(kinds).toEqual(["rejected", "verified", "verified", "rejected"]);
  const { "webhook-signature": own, "webhook-id": identity } = examples.standard.headers;
  const several = { "webhook-signature": `${own.replace("g0", "g1")} v1a,AAAA ${own}` };
  expect(verify("standard", {}, several)).toEqual({ kind: "verified", identity });
  expect(secretFault("standard", "whsec_")).toContain("base64");
  expect(secretFault("standard", "not-base64!")).toContain("base64");
});

test.each(["gitlab", "token"])("%s has an identity only if the sender gives one", (scheme) => {
  expect(verify(scheme, {}, { "idempotency-key": "" }).identity).toBeUndefined();
  expect(verify(scheme, {}, { "idempotency-key": "7" }).identity).toBe("7");
});

test("GitLab's events differ by their bodies if they share a UUID", () => {
  const event = { "x-gitlab-event-uuid": "7" };
  expect(verify("gitlab", { body: "other" }, event)).not.toEqual(verify("gitlab", {}, event));
});
