import type { Koffi } from "../process/posix-spawner.ts";

/** From sys/epoll.h. */
const closeOnExec = 0o2_000_000;
const add = 1;
const readableEdge = 1 | (1 << 31); // EPOLLIN | EPOLLET

/**
 * Returns a function that tells which of the pipes was written to first since its last call. `poll`
 * cannot tell that, but epoll queues its events in the order of their arrival.
 */
export function watchArrivals(koffi: Koffi, pipes: readonly number[]): () => number | undefined {
  const library = koffi.load(null);
  const create = library.func("int epoll_create1(int flags)");
  const control = library.func("int epoll_ctl(int epoll, int operation, int fd, void *event)");
  const wait = library.func("int epoll_wait(int epoll, void *events, int count, int timeoutMs)");
  const epoll: number = create(closeOnExec);
  // The data of a struct epoll_event starts at byte 4 on x86-64, and at byte 8 elsewhere. Either
  // way, it includes the third integer.
  for (const pipe of pipes)
    control(epoll, add, pipe, Int32Array.of(readableEdge, pipe, pipe, pipe));
  const events = new Int32Array(4 * pipes.length);
  return () => (wait(epoll, events, pipes.length, 0) > 0 ? events[2] : undefined);
}
