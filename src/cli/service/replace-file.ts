import { renameSync, rmSync } from "node:fs";

/** Renaming is atomic, and does not write through a link, such as a masked unit's to /dev/null. */
export function replaceFile(path: string, create: (temporary: string) => void): void {
  const temporary = `${path}.${crypto.randomUUID()}.tmp`;
  try {
    create(temporary);
    renameSync(temporary, path);
  } finally {
    rmSync(temporary, { force: true });
  }
}
