/** The years 0000 to 9999, which are all that RFC 3339 can express. */
const firstMs = -62_167_219_200_000;
const lastMs = 253_402_300_799_999;

/** `toISOString` is slow, and the times in a list of tasks are close to each other. */
let minute = { startMs: Number.NaN, text: "" };

/**
 * Formats unix milliseconds as RFC 3339 in UTC: `2026-11-24T10:07:52.120Z`. A time outside the
 * range becomes its nearest end, and NaN its last, because `toISOString` could throw.
 */
export function rfc3339(unixMs: number): string {
  const time = Math.trunc(unixMs <= lastMs ? Math.max(unixMs, firstMs) : lastMs);
  const startMs = Math.floor(time / 60_000) * 60_000;
  if (startMs !== minute.startMs)
    minute = {
      startMs,
      text: new Date(startMs).toISOString().slice(0, "YYYY-MM-DDTHH:MM:".length),
    };
  const digits = String(time - startMs).padStart(5, "0");
  return `${minute.text}${digits.slice(0, 2)}.${digits.slice(2)}Z`;
}
