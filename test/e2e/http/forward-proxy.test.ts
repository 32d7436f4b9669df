/**
 * The CLI honours HTTP_PROXY and HTTPS_PROXY. The proxy is a small server that answers in place of
 * the node, so the node's name is never resolved.
 */
import { createServer } from "node:http";

import { afterAll, beforeAll, beforeEach, expect, test } from "vitest";

import { createCli } from "../../support/cli.ts";
import { freePort } from "../../support/node.ts";
import { listen } from "../../support/odd-server.ts";

let seen: string[] = [];
let proxy: string;
const server = createServer(({ url, headers }, reply) => {
  seen.push(`${url} ${headers["proxy-authorization"]}`);
  reply.end("[]");
}).on("connect", ({ url }, socket) => {
  seen.push(`CONNECT ${url}`);
  socket.end("HTTP/1.1 407 Proxy Authentication Required\r\n\r\n");
});

beforeAll(async () => {
  proxy = `127.0.0.1:${await listen(server)}`;
});
beforeEach(() => {
  seen = [];
});
afterAll(() => void server.close());

function ps(url: string, variables: Record<string, string>) {
  const unset = { http_proxy: "", https_proxy: "", no_proxy: "", NO_PROXY: "" };
  return createCli(url).start(["ps", "--json"], { ...unset, ...variables }).ended;
}

test("ps goes through the proxy, with its login", async () => {
  const ended = await ps("http://rabbit.invalid:8773", { HTTP_PROXY: `http://a:b@${proxy}` });
  expect(ended).toMatchObject({ code: 0, err: "" });
  expect(seen[0]).toMatch(/^http:\/\/rabbit.invalid:8773\/task\/.* Basic YTpi$/);
});

test("HTTPS asks for a tunnel, and a refusal is named", async () => {
  const { err } = await ps("https://rabbit.invalid:8773", { https_proxy: proxy });
  expect(seen).toContain("CONNECT rabbit.invalid:8773");
  expect(err).toMatch(/407 .*HTTPS_PROXY/s);
});

test("a proxy that is down is named without its password, and loopback does not use it", async () => {
  const down = `127.0.0.1:${await freePort()}`;
  const variables = { http_proxy: `http://a:s3cret@${down}` };
  const { code, out, err } = await ps("http://rabbit.invalid", variables);
  expect([code, out + err]).toEqual([3, expect.stringContaining(`the proxy http://${down}`)]);
  expect(out + err).not.toContain("s3cret");
  expect(await ps(`http://${proxy}`, variables)).toMatchObject({ code: 0 });
});

test("a usage error does not repeat a password", async () => {
  const args = ["ps", `--urll=http://ada:s3cret@${proxy}`];
  const { err } = await createCli(`http://${proxy}`).start(args, { DEBUG: "1" }).ended;
  expect(err).toContain(`--urll=http://***@${proxy}`);
  expect(err).not.toContain("s3cret");
});
