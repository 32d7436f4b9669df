import type { Accounts } from "../../src/ports/accounts.ts";

/** By default, every name has an account. Directories exist, and other paths do not. */
export function createFakeAccounts(
  has: (name: string) => boolean = () => true,
  hasDirectory: (path: string) => boolean = () => true,
): Accounts {
  const ids = { userId: 1_000, groupId: 1_000, groupIds: [1_000] };
  return {
    find: async (name) =>
      has(name) ? { name, ...ids, home: `/home/${name}`, shell: "/bin/sh" } : undefined,
    readStart: async () => "",
    seesAny: async (_name, paths) =>
      paths.some((path) => path.endsWith("/.") && hasDirectory(path)),
  };
}
