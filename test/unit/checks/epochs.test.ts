/** A shortened chain has fewer entries than epochs, and the compiler cannot tell the two apart. */
import { globSync, readFileSync } from "node:fs";
import { join } from "node:path";

import { expect, it } from "vitest";

const source = join(import.meta.dirname, "../../../src");

it("takes a record's epoch from epochOf, never from the length of its chain", () => {
  const counting = globSync("{core,engine}/**/*.ts", { cwd: source }).filter((file) =>
    /\bchain\.(?:length|keys|entries)\b/.test(readFileSync(join(source, file), "utf8")),
  );
  expect(counting).toEqual(["core/record/chain.ts"]);
});
