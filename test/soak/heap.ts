import { eventually } from "../support/eventually.ts";
import type { TestNode } from "../support/node.ts";

/** The inspector of a node's process (the Chrome DevTools Protocol). */
export interface Heap {
  /** Megabytes that are in use once all is collected that can be. */
  usedMb(): Promise<number>;
  close(): void;
}

interface Reply {
  readonly id?: number;
  readonly result?: { readonly result?: { readonly value?: unknown } };
}

/** For `NODE_OPTIONS`: many inspectors on one machine need ports of their own. */
export const heapOptions = "--inspect-port=0 --expose-gc";

/** Has the node open its inspector, as it does on SIGUSR1, and connects. */
export async function openHeap(node: TestNode): Promise<Heap> {
  node.process.kill("SIGUSR1");
  const url = await eventually("its inspector listens", async () => {
    return /Debugger listening on (ws:\S+)/.exec(node.output())?.[1];
  });
  const socket = new WebSocket(url);
  const waiting = new Map<number, (value: unknown) => void>();
  socket.addEventListener("message", ({ data }) => {
    const { id = 0, result } = JSON.parse(String(data)) as Reply;
    waiting.get(id)?.(result?.result?.value);
    waiting.delete(id);
  });
  await new Promise((resolve, reject) => {
    socket.addEventListener("open", resolve, { once: true });
    socket.addEventListener("error", reject, { once: true });
  });
  let asked = 0;
  const ask = (method: string, params = {}) =>
    new Promise<unknown>((resolve) => {
      asked += 1;
      waiting.set(asked, resolve);
      socket.send(JSON.stringify({ id: asked, method, params }));
    });
  return {
    async usedMb() {
      await ask("HeapProfiler.collectGarbage");
      // Once more, in one go with the look: a busy node makes megabytes of garbage in between.
      const expression = "gc(), process.memoryUsage().heapUsed";
      return Number(await ask("Runtime.evaluate", { expression })) / 2 ** 20;
    },
    close: () => socket.close(),
  };
}
