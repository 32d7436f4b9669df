import { expect, test } from "vitest";

import { thirdPartyLicenses } from "../../../scripts/release/licenses.ts";

test("every package in the archive has a licence text", { tags: "smoke" }, () => {
  const [packages, standard] = thirdPartyLicenses("x64").split("\n# Standard licence texts\n");
  const sections = packages.split(/^(?=## \S+ \S+ \(.*\)$)/m).slice(1);
  expect(sections.length).toBeGreaterThan(100);
  expect(sections.filter((text) => !/^(?:### |Copyright )/m.test(text))).toEqual([]);
  expect(packages).not.toContain("@blanket-project");
  expect(standard).toMatch(/END OF TERMS AND CONDITIONS[^]*## MIT\n\nPermission is hereby/);
});
