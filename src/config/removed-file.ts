import { join } from "node:path";

/** While this file exists, the node was removed from its cluster and refuses to start. */
export function removedFilePath(dataDirectory: string): string {
  return join(dataDirectory, "removed");
}
