import { BlanketError } from "../errors.ts";
import { limits } from "../limits.ts";

/** The error for a type's text that is too large to send to a cluster, if it is. */
export function typeSizeError(subject: string, bytes: number): BlanketError | undefined {
  const bytesMax = limits.clusterTypeBytesMax;
  if (bytes <= bytesMax) return undefined;
  const message = `${subject} is ${Math.ceil(bytes / 1_024)} KiB, but \`submit\` and \`apply\` take at most ${bytesMax / 1_024} KiB; replace similar steps by one with \`each\`, move long commands into scripts in files_to_include, or put the file in the nodes' types directory.`;
  return new BlanketError("SPEC_TOO_LARGE", message, { bytes, bytesMax });
}
