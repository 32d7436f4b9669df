/**
 * Goal: a connection is attributed to the owner of the client's open socket, or to nobody.
 * Method: real loopback connections, and generated tables for what a test cannot arrange.
 */
import { once } from "node:events";
import { connect, createServer } from "node:net";
import { networkInterfaces } from "node:os";

import { array, assert, constantFrom, nat, property, record } from "fast-check";
import { expect, onTestFinished, test } from "vitest";

import { loadSocketQuery } from "../../../../src/adapters/http-fastify/local/socket-diag.ts";
import { createOwnerLookup } from "../../../../src/adapters/http-fastify/local/socket-owner.ts";
import { clientUserId, rawEndpoint } from "../../../../src/config/connection-owner.ts";

const hasIpv6 = networkInterfaces()["lo"]?.some(({ address }) => address === "::1") === true;
const six = [
  ["::1", "::1"],
  ["127.0.0.1", "::ffff:127.0.0.1"],
  ["::ffff:127.0.0.1", "127.0.0.1"],
];

test.each([["127.0.0.1", "127.0.0.1"], ["127.0.0.2", "127.0.0.2"], ...(hasIpv6 ? six : [])])(
  "a server on %s knows its client at %s until the client closes",
  async (listened, dialled) => {
    const server = createServer({ allowHalfOpen: true }).listen(0, listened);
    onTestFinished(() => void server.close());
    await once(server, "listening");
    const client = connect(server.address().port, dialled);
    const [socket] = await once(server, "connection");
    onTestFinished(() => void socket.destroy());
    const connection = {
      client: { address: socket.remoteAddress, port: socket.remotePort },
      server: { address: socket.localAddress, port: socket.localPort },
    };
    const find = createOwnerLookup();
    expect(await find(connection)).toBe(process.geteuid());
    const search = createOwnerLookup(() => undefined);
    expect(await search(connection)).toBe(process.geteuid());
    const query = loadSocketQuery();
    const [from, to] = [rawEndpoint(connection.client), rawEndpoint(connection.server)];
    expect(query(from, to)).toBe(process.geteuid());
    // These match only the listener, and nothing.
    expect(query(to, { ...from, port: 1 })).toBeUndefined();
    expect(query(from, { ...to, port: 1 })).toBeUndefined();
    await once(client.end(), "finish");
    expect(query(from, to)).toBe(process.geteuid());
    expect(await search(connection)).toBe(process.geteuid());
    await once(client.destroy(), "close");
    expect(query(from, to)).toBeUndefined();
    expect(await find(connection)).toBeUndefined();
  },
);

test("a lookup reads the tables if koffi does not load", async () => {
  const server = createServer().listen(0, "127.0.0.1");
  onTestFinished(() => void server.close());
  await once(server, "listening");
  const client = connect(server.address().port, "127.0.0.1");
  onTestFinished(() => void client.destroy());
  await once(client, "connect");
  const find = createOwnerLookup(() => {
    throw new Error("no addon");
  });
  const connection = { client: client.address(), server: server.address() };
  expect(await find(connection)).toBe(process.geteuid());
});

test("only an open socket with both ends equal counts, and two owners count as none", async () => {
  const [from, to] = ["0100007F:9C40", "0100007F:2245"];
  const end = constantFrom(from, to, "0200007F:9C40", "0100007F:9C41");
  const row = record({ local: end, remote: end, uid: constantFrom(0, 65_534), inode: nat(10) });
  const connection = {
    client: { address: "127.0.0.1", port: 40_000 },
    server: { address: "127.0.0.1", port: 8_773 },
  };
  await assert(
    property(array(row, { maxLength: 40, size: "max" }), (rows) => {
      const lines = rows.map(
        ({ local, remote, uid, inode }, index) =>
          `  ${index}: ${local} ${remote} 01 00000000:00000000 00:00000000 00000000 ${String(uid).padStart(5)}        0 ${inode} 1 0000 20 4 30 10 -1\n`,
      );
      const open = rows.filter((one) => one.local === from && one.remote === to && one.inode > 0);
      const isClear = new Set(open.map(({ uid }) => uid)).size === 1;
      expect(clientUserId(lines.join(""), connection)).toBe(isClear ? open[0].uid : undefined);
    }),
  );
});
