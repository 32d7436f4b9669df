// Two calls that Node.js lacks.

import { open } from "node:fs/promises";
import { getSystemErrorName } from "node:util";

import { systemError } from "../other-user.ts";

async function loadCalls() {
  const koffi = await import("koffi");
  const library = koffi.load(null);
  return {
    lastError: () => systemError(getSystemErrorName(-koffi.errno())),
    syncfs: library.func("int syncfs(int fd)"),
    setxattr: library.func(
      "int setxattr(const char *path, const char *name, void *value, size_t size, int flags)",
    ),
  };
}

let calls: ReturnType<typeof loadCalls> | undefined;

/** Makes all writes to the directory's file system durable. A sync of each file is far slower. */
export async function syncFileSystem(directory: string): Promise<void> {
  const { syncfs } = await (calls ??= loadCalls());
  const handle = await open(directory, "r");
  try {
    const result = await new Promise((resolve, reject) => {
      syncfs.async(handle.fd, (error: Error | null, code: number) =>
        error ? reject(error) : resolve(code),
      );
    });
    if (result !== 0) throw systemError("EIO");
  } finally {
    await handle.close();
  }
}

/** From linux/posix_acl.h. */
const aclTags = { owner: 0x01, user: 0x02, group: 0x04, mask: 0x10, others: 0x20 };
const aclVersion = 2;
const noId = 0xff_ff_ff_ff;

/**
 * Lets only the directory's owner and one more user pass through it. Giving that user the directory
 * would let them replace what is in it, and their group may have other members.
 */
export async function allowOneUser(directory: string, userId: number): Promise<void> {
  const { setxattr, lastError } = await (calls ??= loadCalls());
  const entries = [
    [aclTags.owner, 0o7, noId],
    [aclTags.user, 0o1, userId],
    [aclTags.group, 0, noId],
    [aclTags.mask, 0o1, noId],
    [aclTags.others, 0, noId],
  ] as const;
  const value = Buffer.alloc(4 + 8 * entries.length);
  let at = value.writeUInt32LE(aclVersion);
  for (const [tag, permissions, id] of entries) {
    at = value.writeUInt16LE(tag, at);
    at = value.writeUInt16LE(permissions, at);
    at = value.writeUInt32LE(id, at);
  }
  if (setxattr(directory, "system.posix_acl_access", value, value.length, 0) !== 0)
    throw lastError();
}
