/** The years 0000 to 9999, which are all that RFC 3339 can express. */
const firstMs = -62_167_219_200_000;
const lastMs = 253_402_300_799_999;

/** `toISOString` is slow, and the views of a list of new tasks repeat one time. */
let latest = { unixMs: Number.NaN, text: "" };

/**
 * Formats unix milliseconds as RFC 3339 in UTC: `2026-11-24T10:07:52.120Z`. A time outside the
 * range becomes its nearest end, and NaN its last, because `toISOString` could throw.
 */
export function rfc3339(unixMs: number): string {
  if (unixMs !== latest.unixMs) {
    const text = new Date(unixMs <= lastMs ? Math.max(unixMs, firstMs) : lastMs).toISOString();
    latest = { unixMs, text };
  }
  return latest.text;
}
