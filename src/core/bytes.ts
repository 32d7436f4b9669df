const units = ["B", "KB", "MB", "GB", "TB", "PB"] as const;

/** Formats a size in decimal units: `812 B`, `3.4 MB`, `50 GB`. */
export function bytesText(bytes: number): string {
  const power = bytes < 1_000 ? 0 : Math.floor(Math.log10(bytes) / 3);
  const value = bytes / 1_000 ** power;
  const isWhole = power === 0 || value >= 20;
  return `${isWhole ? Math.floor(value) : value.toFixed(1)} ${units[power] ?? ""}`;
}
