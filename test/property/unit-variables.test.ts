/** Goal: the installer reads from a unit the variables that it has written there. */
import { assert, constantFrom, dictionary, property, string } from "fast-check";
import { expect, it } from "vitest";

import { refreshUnit, unitVariables } from "../../src/cli/service/refresh-unit.ts";
import { renderUnit, variablesOf } from "../../src/cli/service/unit-file.ts";

it("reads back any value, and keeps it when the unit is refreshed", async () => {
  const value = string({ unit: constantFrom(..."aé \"'\\%$=#;[".split("")) });
  const bare = { launcher: "/b", searchPath: ["/bin"], inherited: {} };
  await assert(
    property(dictionary(constantFrom("A", "b_1", "TZ"), value), (inherited) => {
      const service = { ...bare, inherited };
      const { text } = refreshUnit(renderUnit(service), renderUnit(bare));
      expect(unitVariables(text)).toEqual(variablesOf(service));
    }),
  );
});
