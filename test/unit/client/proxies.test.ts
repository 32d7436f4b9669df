/** How the client treats forward proxies, reverse proxies and credentials in a node's address. */
import * as fc from "fast-check";
import { expect, test } from "vitest";

import { authorizationFor, parseBaseUrl } from "../../../src/client/base-url.ts";
import { answeredError, mayPass } from "../../../src/client/failures.ts";
import { proxyFor } from "../../../src/client/proxy.ts";
import { serveWith } from "../../support/odd-server.ts";
import { shownTask } from "../../support/shown.ts";

test.each([
  ["http://rabbit", { HTTP_PROXY: "http://p:1" }, "http://p:1/"],
  ["http://rabbit", { HTTP_PROXY: "http://p:1", http_proxy: "q:2" }, "http://q:2/"],
  ["http://rabbit", { HTTPS_PROXY: "http://p:1", http_proxy: "" }, undefined],
  ["https://rabbit", { HTTPS_PROXY: "http://p:1", http_proxy: "q:2" }, "http://p:1/"],
  ["http://localhost", { HTTP_PROXY: "socks5://p:1" }, undefined],
  ["http://127.8.0.1", { HTTP_PROXY: "p:1" }, undefined],
  ["http://[::1]", { HTTP_PROXY: "p:1" }, undefined],
  ["http://[::ffff:127.0.0.1]", { HTTP_PROXY: "p:1" }, undefined],
  ["http://127.0.0.1.example", { HTTP_PROXY: "p:1" }, "http://p:1/"],
])("the proxy for %s with %j is %s", (url, environment, proxy) => {
  expect(proxyFor(new URL(url), environment)).toBe(proxy);
});

test.each([
  ["a.lab.example", "*", true],
  ["a.lab.example", "other, LAB.example", true],
  ["a.lab.example", ".lab.example", true],
  ["a.lab.example", "*.example", true],
  ["a.lab.example", "ab.example,,", false],
  ["a.lab.example", "lab.example:8773", true],
  ["a.lab.example", "lab.example:80", false],
  ["192.0.2.9", "192.0.2.0/24", true],
  ["192.0.2.9", "192.0.2.0/29,2.9,192.0.2.0/99", false],
  ["[2001:db8::9]", "2001:db8::/32", true],
  ["[2001:db8::9]", "[2001:db8:0::9]:8773", true],
  ["[2001:db8::9]", "2001:db8::8", false],
])("%s with NO_PROXY=%s is direct: %s", (host, list, isDirect) => {
  for (const name of ["no_proxy", "NO_PROXY"]) {
    const proxy = proxyFor(new URL(`http://${host}:8773`), { http_proxy: "p:1", [name]: list });
    expect(proxy === undefined).toBe(isDirect);
  }
});

test("an unusable proxy is an error without its password", () => {
  expect(() => proxyFor(new URL("http://rabbit"), { HTTP_PROXY: "socks5://a:s3cret@p" })).toThrow(
    'HTTP_PROXY is "socks5://***@p"',
  );
});

test("no password reaches a printed address or an error", async () => {
  const noise = fc.string({ unit: fc.constantFrom(..."1a/?#@:% é\\".split("")), maxLength: 4 });
  const start = fc.constantFrom("http://", "ftp://", "");
  const property = fc.property(start, noise, noise, (scheme, before, after) => {
    let shown: unknown;
    try {
      shown = parseBaseUrl(`${scheme}ada:${before}s3cret${after}@rabbit:8773`);
    } catch (error) {
      shown = [String(error), error];
    }
    expect(JSON.stringify(shown)).not.toContain("s3cret");
  });
  await fc.assert(property, { seed: 7, numRuns: 500 });
});

test("credentials are sent as Basic authentication unless there is a token", () => {
  const basic = `Basic ${Buffer.from("ada:é/100%").toString("base64")}`;
  expect(authorizationFor("ada:é%2F100%@rabbit", undefined)).toBe(basic);
  expect(authorizationFor("ada:x@rabbit", "t")).toBe("Bearer t");
  expect(authorizationFor("rabbit", undefined)).toBeUndefined();
});

test.each([
  [302, "NODE_UNREACHABLE", false],
  [401, "TOKEN_REQUIRED", false],
  [403, "CALLER_FOREIGN", false],
  [404, "NODE_UNREACHABLE", false],
  [413, "BODY_TOO_LARGE", false],
  [429, "REQUESTS_TOO_MANY", false],
  [500, "NODE_UNREACHABLE", false],
  [502, "NODE_UNREACHABLE", true],
  [503, "NODE_UNREACHABLE", true],
  [504, "NODE_UNREACHABLE", true],
])("a proxy's %i is %s, transient: %s", (status, code, isTransient) => {
  const error = answeredError("http://rabbit", status, "<html>", "https://a:s3cret@sso/in?s3cret");
  expect([error.code, error.details["status"], mayPass(error)]).toEqual([
    code,
    status,
    isTransient,
  ]);
  expect(error.message).toContain(String(status));
  expect(error.message).not.toContain("s3cret");
});

test("after a 504, only a submission with a key is sent again", async () => {
  const client = await serveWith((_request, reply, count) => {
    if (count < 3) reply.writeHead(504).end("<html>");
    else reply.end(JSON.stringify(shownTask({ revision: count })));
  });
  await expect(client.submit({ type: "a" })).rejects.toThrow("may have accepted the task");
  expect(await client.submit({ type: "a", key: "k" })).toMatchObject({ task: { revision: 3 } });
});

test("a login page is not an event stream", async () => {
  const client = await serveWith((_request, reply) => {
    reply.writeHead(200, { "content-type": "text/html" }).end("<html>");
  });
  await expect(client.events(undefined, new AbortController().signal).next()).rejects.toMatchObject(
    {
      details: { reason: "NOT_BLANKET" },
    },
  );
});
