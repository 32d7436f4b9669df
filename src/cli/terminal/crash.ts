import { inspect } from "node:util";

import { say } from "./terminal.ts";

/**
 * Prints an uncaught error and exits. Node.js would first print the line that threw. In a bundle
 * that is 200 kB, which fills a pipe, so that the error itself is lost.
 */
export function exitAfterCrash(error: unknown): never {
  say(`blanket: the node has crashed with an internal error.\n${inspect(error)}`);
  process.exit(1);
}
