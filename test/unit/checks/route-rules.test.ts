import { expect, it } from "vitest";

import { contractRoutes } from "../../support/contract-routes.ts";
import { routeRules } from "../../support/systems/route-rules.ts";

// test/systems/accounts-routes.test.ts tries each rule on a real node.
it("has a rule for every route in a cluster with accounts", async () => {
  const routes = (await contractRoutes()).map(({ method, path }) => `${method} ${path}`);
  expect(Object.keys(routeRules).toSorted()).toEqual(routes.toSorted());
});
