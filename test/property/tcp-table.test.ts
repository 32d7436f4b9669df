/**
 * Goal: the listening sockets of /proc/net/tcp are read exactly, and a row that is cut gives none.
 * Method: random rows in the kernel's format.
 */
import * as fc from "fast-check";
import { expect, test } from "vitest";

import { listeningSockets } from "../../src/contract/proc/tcp-table.ts";

const entry = fc.record({
  state: fc.constantFrom("0A", "07", "01"),
  socket: fc.record({
    address: fc.stringMatching(/^(?:[0-9A-F]{8}|[0-9A-F]{32})$/),
    port: fc.nat(65_535),
    userId: fc.nat(),
    inode: fc.nat(),
  }),
});

test("a table gives its listeners, and a part of it the first ones", async () => {
  await fc.assert(
    fc.property(fc.array(entry), fc.nat(1_000), (entries, length) => {
      const rows = entries.map(({ state, socket: { address, port, userId, inode } }, index) => {
        const hex = port.toString(16).toUpperCase().padStart(4, "0");
        const ends = `${address}:${hex} ${"0".repeat(address.length)}:0000`;
        const idle = "00000000:00000000 00:00000000 00000000";
        return `   ${index}: ${ends} ${state} ${idle} ${String(userId).padStart(5)}        0 ${inode} 1 0\n`;
      });
      const table = `  sl  local_address rem_address   st\n${rows.join("")}`;
      const listeners = entries.filter(({ state }) => state === "0A").map(({ socket }) => socket);
      expect(listeningSockets(table)).toEqual(listeners);
      const part = listeningSockets(table.slice(0, length));
      expect(part).toEqual(listeners.slice(0, part.length));
    }),
  );
});
