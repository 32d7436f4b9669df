import { once } from "node:events";
import { type AddressInfo, connect, createServer, type Socket } from "node:net";

import { onTestFinished } from "vitest";

type Direction = "up" | "down";

export interface CuttingProxy {
  readonly url: string;
  /** Returns the bytes that have passed since the last call. `up` is towards the node. */
  take(): Record<Direction, number>;
  /** Cuts one connection once this many bytes have passed, and resolves then. */
  cutAfter(direction: Direction, bytes: number): Promise<void>;
  /** Like `cutAfter`, but the connection stays open and passes nothing more. */
  holdAfter(direction: Direction, bytes: number): Promise<void>;
  cutAll(): void;
}

/** A TCP proxy for a test node's REST port. It is closed when the test ends. */
export async function startCuttingProxy({ port }: { port: number }): Promise<CuttingProxy> {
  let passed = { up: 0, down: 0 };
  let cut: { direction: Direction; bytes: number; done(): void; isHeld?: true } | undefined;
  const sockets = new Set<Socket>();

  function forward(from: Socket, to: Socket, direction: Direction): void {
    sockets.add(from);
    from.on("error", () => to.destroy()).pipe(to);
    from.on("data", ({ length }) => {
      passed[direction] += length;
      if (cut?.direction !== direction || passed[direction] < cut.bytes) return;
      const { done, isHeld } = cut;
      cut = undefined;
      done();
      if (isHeld) return void from.unpipe(to).pause();
      // What has been counted still arrives.
      from.unpipe(to).destroy();
      to.resume().end();
    });
  }

  const server = createServer((client) => {
    const node = connect(port, "127.0.0.1");
    forward(client, node, "up");
    forward(node, client, "down");
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  function cutAll(): void {
    for (const socket of sockets) socket.destroy();
  }
  onTestFinished(() => {
    server.close();
    cutAll();
  });
  return {
    url: `http://127.0.0.1:${(server.address() as AddressInfo).port}`,
    take() {
      const counts = passed;
      passed = { up: 0, down: 0 };
      return counts;
    },
    cutAfter: (direction, bytes) => new Promise((done) => (cut = { direction, bytes, done })),
    holdAfter: (direction, bytes) =>
      new Promise((done) => (cut = { direction, bytes, done, isHeld: true })),
    cutAll,
  };
}
