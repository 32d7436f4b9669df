/** Goal: a program without types reaches the address that it names, or gets an error. */
import { expect, test } from "vitest";

import { createClient } from "../../../src/client/client.ts";
import { createTransport } from "../../../src/client/connect/transport.ts";
import { BlanketError } from "../../../src/core/errors.ts";

test.each(["otter", new URL("http://otter")])("createClient refuses %o", (given) => {
  expect(() => createClient(given)).toThrow(BlanketError);
});

test("createClient takes a URL or an array as its url", () => {
  const urls = ["http://127.0.0.1:1", "http://127.0.0.1:2"];
  expect(createClient({ url: urls }).urls).toEqual(urls);
  expect(createClient({ url: new URL(urls[0]) }).url).toBe(urls[0]);
});

test.each([
  [{}, {}, "Bearer of-task"],
  [{ url: "127.0.0.1:1/" }, {}, "Bearer of-task"],
  [{ token: "given" }, {}, "Bearer given"],
  [{}, { BLANKET_TOKEN: "given" }, "Bearer given"],
  [{ url: "127.0.0.1:2" }, {}, undefined],
  [{}, { BLANKET_URL: "http://127.0.0.1:2" }, undefined],
])("inside a task, %o with %o sends %s", async (options, variables, expected) => {
  const environment = {
    BLANKET_URL: "http://127.0.0.1:1",
    BLANKET_SUBMITTER_URL: "http://127.0.0.1:1",
    BLANKET_SUBMITTER_TOKEN: "of-task",
    ...variables,
  };
  const http = createTransport({ ...options, environment });
  expect(await http.connect(async ({ headers }) => headers.authorization)).toBe(expected);
});
