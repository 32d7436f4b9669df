/**
 * Goal: a browser that is refused gets a page that says what to do, and programs get JSON.
 * Method: requests with the headers that each of them sends.
 */
import { afterAll, beforeAll, expect, it } from "vitest";

import { startRest, type Rest } from "../../support/rest.ts";

let rest: Rest;
beforeAll(async () => {
  rest = await startRest();
});
afterAll(() => rest.stop());

const browser = { accept: "text/html,*/*;q=0.8", "upgrade-insecure-requests": "1" };

it.each([
  ["/ui/", { host: "rabbit.lan:8773" }, 421, "host_names"],
  ["/", { host: "<b>'&" }, 421, "&lt;b&gt;&#39;&amp;"],
  ["/task/", { "x-forwarded-for": "192.0.2.7" }, 401, "blanket web link"],
  ["/ui/", {}, 404, "blanket web install"],
])("a browser at %s with %j gets a page", async (path, headers, status, text) => {
  const answer = await rest.ask("GET", path, { headers: { ...browser, ...headers } });
  expect(answer.status).toBe(status);
  expect(answer.headers["content-type"]).toContain("text/html");
  expect(answer.headers["content-security-policy"]).toContain("default-src 'none'");
  expect(answer.text).toContain(text);
});

it.each(["*/*", "text/html, image/gif, image/jpeg, */*; q=.2"])(
  "a program that accepts %s gets JSON",
  async (accept) => {
    const answer = await rest.ask("GET", "/ui/", { headers: { accept, host: "rabbit.lan" } });
    expect(answer.json()).toMatchObject({ code: "HOST_FOREIGN" });
  },
);
