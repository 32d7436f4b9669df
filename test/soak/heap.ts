import { once } from "node:events";
import type { HeapSpaceInfo } from "node:v8";

import { eventually } from "../support/eventually.ts";
import type { TestNode } from "../support/node.ts";

/** The heap in use after a full garbage collection. */
export interface HeapUse {
  readonly heapMb: number;
  /** The part that is compiled code. It grows for hours, as V8 optimizes rarely used functions. */
  readonly codeMb: number;
}

interface Reply {
  readonly result?: { readonly result?: { readonly value?: unknown } };
}

const answerWithinMs = 300_000;

/** For `NODE_OPTIONS`: each inspector on the machine needs its own port. */
export const heapOptions = "--inspect-port=0 --expose-gc";

/**
 * Asks the node's inspector (the Chrome DevTools Protocol), and then disconnects, because a process
 * does not exit while a debugger is attached.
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
    // Collect again in the same call: a busy node makes megabytes of garbage between two calls.
    const expression = 'gc(), process.getBuiltinModule("node:v8").getHeapSpaceStatistics()';
    const spaces = await ask("Runtime.evaluate", { expression, returnByValue: true });
    return useOf(spaces as readonly HeapSpaceInfo[]);
  } finally {
    socket.close();
  }
}

/** Returns the inspector's URL. Node.js starts the inspector on SIGUSR1. */
function inspectorOf(node: TestNode): Promise<string> {
  const said = () => /Debugger listening on (ws:\S+)/.exec(node.output())?.[1];
  if (said() === undefined) node.process.kill("SIGUSR1");
  return eventually("its inspector listens", async () => said());
}

/** Machine code is in the code spaces. Bytecode and deoptimization data are in the trusted ones. */
function useOf(spaces: readonly HeapSpaceInfo[]): HeapUse {
  const use = { heapMb: 0, codeMb: 0 };
  for (const { space_name: name, space_used_size: bytes } of spaces) {
    use.heapMb += bytes / 2 ** 20;
    if (/code|trusted/.test(name)) use.codeMb += bytes / 2 ** 20;
  }
  return use;
}
