import { bytesText } from "../bytes.ts";
import { BlanketError } from "../errors.ts";

/** How many bytes a write lacked, if it was refused for lack of room before it failed. */
function missingBytesOf({ details: { sizeBytes, freeBytes } }: BlanketError): number | undefined {
  const isKnown = typeof sizeBytes === "number" && typeof freeBytes === "number";
  return isKnown ? sizeBytes - freeBytes : undefined;
}

/** A phrase that says so, if `error` means that a disk is full. */
export function describeFullDisk(error: unknown): string | undefined {
  if (!(error instanceof BlanketError)) return undefined;
  const missingBytes = missingBytesOf(error);
  if (missingBytes !== undefined) return `the disk is full (${bytesText(missingBytes)} missing)`;
  if (error.details["errno"] === "ENOSPC") return "the disk is full";
  return error.details["errno"] === "EDQUOT" ? "the disk quota is used up" : undefined;
}
