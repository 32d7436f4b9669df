// Stands in for the package's declarations, which would bring all of Node's globals into core.

export function getBOMEncoding(bytes: Uint8Array): "utf-8" | "utf-16le" | "utf-16be" | null;
