/** Goal: `blanket add` sets its keys in a config file as people write it, and keeps the rest. */
import {
  assert,
  constantFrom,
  property,
  record,
  shuffledSubarray,
  string,
  array,
} from "fast-check";
import { expect, it } from "vitest";

import { withSettings } from "../../src/cli/install/on-host/settings.ts";
import { parseToml } from "../../src/config/parse-toml.ts";

const lines = [
  "name = 'old' # mine",
  'tags = [\n  "a",\n  "b",\n]',
  "slots=4",
  "mdns = true",
  "# tags = []",
];
const documentOf = (text: string) => parseToml(Buffer.from(text)).document;

it("sets the keys, and keeps comments and other keys", async () => {
  const settings = record(
    { name: string(), tags: array(string()), slots: constantFrom(0, "auto") },
    { requiredKeys: [] },
  );
  const file = record({
    top: shuffledSubarray(lines),
    start: constantFrom("", "\uFEFF"),
    end: constantFrom("\n", "\r\n"),
  });
  await assert(
    property(file, settings, ({ top, start, end }, given) => {
      const text =
        start + [...top, "[allocations.a]", "slots = 1", "# end"].join("\n").replaceAll("\n", end);
      const result = withSettings(text, given);
      expect(documentOf(result)).toEqual({ ...documentOf(text), ...given });
      expect(result.match(/# (?:mine|end|tags)/g)).toEqual(text.match(/# (?:mine|end|tags)/g));
    }),
  );
});

it.each(['"name" = "old"', "# gr\uFFFDn", "name = "])("leaves %j to the user", (text) => {
  expect(withSettings(text, { name: "new" })).toBeUndefined();
});
