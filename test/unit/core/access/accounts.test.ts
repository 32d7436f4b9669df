import { expect, it } from "vitest";

import { parseNewToken } from "../../../../src/contract/rest/new-token.ts";
import { isListed } from "../../../../src/core/access/local-access.ts";
import { privateTask } from "../../../../src/core/rights/privacy.ts";
import { hashOf } from "../../../../src/engine/api/access/bearers.ts";
import { sha256 } from "../../../../src/node/sha256.ts";

const list = { names: [], groupIds: [50], userIdMin: 1_000, taskUserId: 1_500 };

it.each([
  [0, false],
  [999, false],
  [1_000, true],
  [1_500, false],
  [61_184, false],
  [65_534, false],
  [1_200_400_001, true],
])("a member of a listed group with the id %i is a person: %s", (userId, isPerson) => {
  expect(isListed(list, { name: "ada", userId, groupIds: [50] })).toBe(isPerson);
});

it("gives a token with an account the limits of a login, unless they are chosen", () => {
  const given = { scope: "submit", account: "ada" };
  expect(parseNewToken(given)).toEqual({ ...given, user: "ada", own: true, maxPriority: 0 });
  expect(parseNewToken({ ...given, maxPriority: 5 })).toMatchObject({ maxPriority: 5 });
  expect(parseNewToken({ ...given, scope: "admin" })).not.toHaveProperty("own");
  expect(() => parseNewToken({ ...given, user: "bob" })).toThrow(/leave out user/);
});

it("makes a release that ignores a token's account reject the token", () => {
  const hash = (token) => hashOf({ ports: { hash: sha256 } }, "secret", token);
  expect(hash({ scope: "admin", account: "ada" })).not.toBe(hash({ scope: "admin" }));
});

it("tells others why a task waits without its own text", () => {
  const reason = "all slots are busy; otter has no directory /home/ada/thesis";
  expect(privateTask({ cause: "slots-busy", reason, attempts: [] }).reason).toBe(
    "it waits for a free slot",
  );
});
