import { once } from "node:events";
import { createConnection, type Socket } from "node:net";

import { freeBuffers } from "../../archive/free-buffers.ts";
import type { Frame, Link } from "../../core/stream/frames.ts";
import type { Sockets, TaskPort } from "../../ports/sockets.ts";
import { listenersOf, processesOf, socketsOf } from "./listeners.ts";

const knownMax = 1_000;

export function createProcSockets(): Sockets {
  /** Sockets that were found to be a task's, because the search reads every process. */
  const known = new Set<string>();

  function hostOf(target: TaskPort): string | undefined {
    const onPort = (pid: number | "self") =>
      listenersOf(pid).filter(({ port }) => port === target.port);
    const keyOf = (name: string): string => `${target.id} ${name}`;
    const here = onPort("self");
    const isOwn = (): boolean =>
      here.length > 0 && here.every(({ name }) => known.has(keyOf(name)));
    if (isOwn()) return here[0]?.host;
    if (known.size > knownMax) known.clear();
    let isInside = false;
    for (const pid of processesOf(target)) {
      const sockets = socketsOf(pid);
      for (const { name } of target.isPublished ? onPort(pid) : here) {
        if (!sockets.includes(name)) continue;
        known.add(keyOf(name));
        isInside ||= !here.some((listener) => listener.name === name);
      }
    }
    if (isOwn()) return here[0]?.host;
    // A runtime does not start a container whose port it cannot take.
    const own = isInside ? socketsOf(process.pid) : [];
    return isInside && !here.some(({ name }) => own.includes(name)) ? "127.0.0.1" : undefined;
  }

  return {
    listening: () => listenersOf("self").map(({ port }) => port),
    async connect(target, signal) {
      const host = hostOf(target);
      if (host === undefined) return undefined;
      const { port } = target;
      const socket = createConnection({ host, port, signal, allowHalfOpen: true, noDelay: true });
      socket.on("error", () => undefined);
      return once(socket, "connect").then(
        () => linkOf(socket),
        () => undefined,
      );
    },
  };
}

function linkOf(socket: Socket): Link {
  const closed = new Promise((resolve) => socket.once("close", resolve));
  async function* frames(): AsyncGenerator<Frame> {
    yield { kind: "ready", offset: 0 };
    for await (const bytes of socket.iterator({ destroyOnReturn: false })) {
      freeBuffers(bytes);
      yield { kind: "data", bytes };
    }
    yield { kind: "end" };
    await closed;
    yield { kind: "exit" };
  }
  return {
    frames: frames(),
    send: (frame) =>
      new Promise((resolve) => {
        if (frame.kind === "data" && socket.writable)
          return void socket.write(frame.bytes, () => resolve());
        if (frame.kind === "end") socket.end();
        resolve();
      }),
  };
}
