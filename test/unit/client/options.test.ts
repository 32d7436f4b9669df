/** Goal: a program without types reaches the address that it names, or gets an error. */
import { expect, test } from "vitest";

import { createClient } from "../../../src/client/client.ts";
import { BlanketError } from "../../../src/core/errors.ts";

test.each(["otter", new URL("http://otter")])("createClient refuses %o", (given) => {
  expect(() => createClient(given)).toThrow(BlanketError);
});

test("createClient takes a URL or an array as its url", () => {
  const urls = ["http://127.0.0.1:1", "http://127.0.0.1:2"];
  expect(createClient({ url: urls }).urls).toEqual(urls);
  expect(createClient({ url: new URL(urls[0]) }).url).toBe(urls[0]);
});
