import { expect, test } from "vitest";

import { changedQuery } from "../../../src/web/app/query-string.ts";

test("a change keeps the other parameters, also repeated ones", () => {
  expect(changedQuery("?label=a&label=b&open=x&states=ERROR,LOST", { open: ["y", "a&b"] })).toBe(
    "?label=a&label=b&states=ERROR,LOST&open=y&open=a%26b",
  );
});

test("an empty value removes a parameter, but zero is a value", () => {
  expect(changedQuery("?q=a&sort=b&open=c", { q: "", sort: undefined, open: [] })).toBe("");
  expect(changedQuery("", { offset: 0 })).toBe("?offset=0");
});
