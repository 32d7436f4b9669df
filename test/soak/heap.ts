import type { HeapSpaceInfo } from "node:v8";

import { eventually } from "../support/eventually.ts";
import type { TestNode } from "../support/node.ts";

/** Megabytes of a heap that are in use once all is collected that can be. */
export interface HeapUse {
  /** What the program holds on to. */
  readonly dataMb: number;
  /** What V8 has compiled: it grows for hours, as ever rarer functions are found worth it. */
  readonly codeMb: number;
}

/** The inspector of a node's process (the Chrome DevTools Protocol). */
export interface Heap {
  use(): Promise<HeapUse>;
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
    async use() {
      await ask("HeapProfiler.collectGarbage");
      // Once more, in one go with the look: a busy node makes megabytes of garbage in between.
      const expression = 'gc(), process.getBuiltinModule("node:v8").getHeapSpaceStatistics()';
      const spaces = await ask("Runtime.evaluate", { expression, returnByValue: true });
      return useOf(spaces as readonly HeapSpaceInfo[]);
    },
    close: () => socket.close(),
  };
}

/** Machine code lies in the code spaces; bytecode, and the way back to it, in the trusted ones. */
function useOf(spaces: readonly HeapSpaceInfo[]): HeapUse {
  const use = { dataMb: 0, codeMb: 0 };
  for (const { space_name: name, space_used_size: bytes } of spaces) {
    use[/code|trusted/.test(name) ? "codeMb" : "dataMb"] += bytes / 2 ** 20;
  }
  return use;
}
