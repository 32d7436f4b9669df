import { basename } from "node:path";

/**
 * Where a copy of a shared library belongs in a root without `ld.so.cache`. Its loader searches
 * only the standard directories, and this machine may have the library elsewhere.
 */
export function libraryPlace(path: string): string {
  return /^(?:\/usr)?\/lib/.test(path) ? path : `/usr/lib/${basename(path)}`;
}
