import { once } from "node:events";
import type { HeapSpaceInfo } from "node:v8";

import { eventually } from "../support/eventually.ts";
import type { TestNode } from "../support/node.ts";

/** Megabytes of a heap that are in use once all is collected that can be. */
export interface HeapUse {
  readonly heapMb: number;
  /** Of those, what V8 has compiled: it grows for hours, as ever rarer functions are worth it. */
  readonly codeMb: number;
}

interface Reply {
  readonly result?: { readonly result?: { readonly value?: unknown } };
}

const answerWithinMs = 300_000;

/** For `NODE_OPTIONS`: many inspectors on one machine need ports of their own. */
export const heapOptions = "--inspect-port=0 --expose-gc";

/**
 * Asks the node's inspector (the Chrome DevTools Protocol), and hangs up: a process does not exit
 * while somebody is connected there.
 */
export async function readHeap(node: TestNode): Promise<HeapUse> {
  const signal = AbortSignal.timeout(answerWithinMs);
  const socket = new WebSocket(await inspectorOf(node));
  const ask = async (method: string, params = {}): Promise<unknown> => {
    socket.send(JSON.stringify({ id: 1, method, params }));
    const [{ data }] = (await once(socket, "message", { signal })) as [MessageEvent];
    return (JSON.parse(String(data)) as Reply).result?.result?.value;
  };
  try {
    await once(socket, "open", { signal });
    await ask("HeapProfiler.collectGarbage");
    // Once more, in one go with the look: a busy node makes megabytes of garbage in between.
    const expression = 'gc(), process.getBuiltinModule("node:v8").getHeapSpaceStatistics()';
    const spaces = await ask("Runtime.evaluate", { expression, returnByValue: true });
    return useOf(spaces as readonly HeapSpaceInfo[]);
  } finally {
    socket.close();
  }
}

/** Its address. A node opens it on SIGUSR1. */
function inspectorOf(node: TestNode): Promise<string> {
  const said = () => /Debugger listening on (ws:\S+)/.exec(node.output())?.[1];
  if (said() === undefined) node.process.kill("SIGUSR1");
  return eventually("its inspector listens", async () => said());
}

/** Machine code lies in the code spaces; bytecode, and the way back to it, in the trusted ones. */
function useOf(spaces: readonly HeapSpaceInfo[]): HeapUse {
  const use = { heapMb: 0, codeMb: 0 };
  for (const { space_name: name, space_used_size: bytes } of spaces) {
    use.heapMb += bytes / 2 ** 20;
    if (/code|trusted/.test(name)) use.codeMb += bytes / 2 ** 20;
  }
  return use;
}
