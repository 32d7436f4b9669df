import type { EngineContext } from "../context.ts";
import { diskShare } from "./disk-share.ts";

/** Keeps what stays here of tasks beyond their time within its bound, and notes what it takes. */
export async function enforceArchiveQuota({
  ports,
  options,
  session,
}: EngineContext): Promise<void> {
  const { files, host } = ports;
  const bytesMax = options.retention.archiveBytesMax ?? diskShare(host(), 1 / 4);
  session.archiveBytes = await files.boundKept(bytesMax);
}
