// A Linux file name is bytes, which need not be UTF-8. In a string, each byte that is not part of a
// valid UTF-8 sequence is written as NUL and two hexadecimal digits. No real name contains NUL, so
// this is unambiguous, and unlike a lone surrogate it survives MessagePack and JSON.

const rawByte = /\0([89a-f][0-9a-f])/g;

/** Alternates text (even indexes) and the hexadecimal digits of raw bytes (odd indexes). */
export function nameParts(name: string): readonly string[] {
  return name.split(rawByte);
}

export function hasRawBytes(name: string): boolean {
  return name.search(rawByte) !== -1;
}

/** Whether the string contains a NUL that does not stand for a byte. No file has such a name. */
export function hasNul(name: string): boolean {
  return name.includes("\0") && name.replaceAll(rawByte, "").includes("\0");
}

/** Whether valid UTF-8 is written as raw bytes, which would give one name two spellings. */
export function hasRawText(name: string): boolean {
  return (name.match(/(?:\0[89a-f][0-9a-f]){2,}/g) ?? []).some((run) => {
    const bytes = Uint8Array.from(run.split("\0").slice(1), (hex) => Number.parseInt(hex, 16));
    return /[^\uFFFD]/.test(new TextDecoder("utf-8", { ignoreBOM: true }).decode(bytes));
  });
}

/** For messages and listings: `caf\xe9`. */
export function shownName(name: string): string {
  return name.replaceAll(rawByte, String.raw`\x$1`);
}

/** The inverse of `shownName`. A name that really contains `\xe9` is shown the same way. */
export function unshownName(shown: string): string {
  return shown.replaceAll(/\\x([89a-f][0-9a-f])/g, "\0$1");
}

/** Percent-encodes one name for a URL: `caf%E9`. */
export function encodedName(name: string): string {
  return nameParts(name)
    .map((part, index) => (index % 2 === 0 ? encodeURIComponent(part) : `%${part.toUpperCase()}`))
    .join("");
}

/** Whether `path` is the directory or below it. Both must be normalized. */
export function isWithin(path: string, directory: string): boolean {
  return directory === "/" || `${path}/`.startsWith(`${directory}/`);
}
