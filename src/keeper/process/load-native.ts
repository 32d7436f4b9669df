import type { Pipes } from "../output/outputs.ts";
import { createPipeCalls } from "../output/pipe-calls.ts";
import { createPipePool } from "../output/pipe-pool.ts";
import { createForkSpawner } from "./fork-spawner.ts";
import { createPosixSpawner, type Koffi } from "./posix-spawner.ts";
import type { Spawner } from "./spawner.ts";

/** Operations from the C library, with fallbacks for when it cannot be loaded. */
export interface Native {
  readonly spawner: Spawner;
  readonly pipes: Pipes | undefined;
  /** Locks the file until this process exits. Returns false if another process holds the lock. */
  takeFile(file: number): boolean;
}

/** From sys/file.h. */
const exclusively = 2;
const withoutWaiting = 4;

export async function loadNative(useFork: boolean, say: (text: string) => void): Promise<Native> {
  if (!useFork) {
    try {
      const koffi = await import("koffi");
      const spawner = createPosixSpawner(koffi);
      const calls = createPipeCalls(koffi);
      const pipes = { calls, pool: createPipePool(calls, spawner.startHelper) };
      return { spawner, pipes, takeFile: fileTaker(koffi) };
    } catch (error) {
      say(`Cannot load koffi, so commands will be started with fork: ${(error as Error).message}`);
    }
  }
  // Without flock, a second keeper detects the first only through the journal.
  return { spawner: createForkSpawner(), pipes: undefined, takeFile: () => true };
}

function fileTaker(koffi: Koffi): (file: number) => boolean {
  const flock = koffi.load(null).func("int flock(int fd, int operation)");
  const isTaken = koffi.os.errno["EWOULDBLOCK"] ?? koffi.os.errno["EAGAIN"];
  return (file) => flock(file, exclusively | withoutWaiting) === 0 || koffi.errno() !== isTaken;
}
