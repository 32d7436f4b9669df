/**
 * Whether the process was started with SIGHUP ignored, as by `nohup`. Node.js resets all signals
 * when it starts, so only the launcher can know, and it sets this variable.
 */
export function isUnderNohup(): boolean {
  return process.env["BLANKET_NOHUP"] === "1";
}
