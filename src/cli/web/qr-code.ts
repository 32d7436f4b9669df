import { encode } from "uqr";

/** The margin that the QR standard requires, in modules. */
const border = 4;
/** Many cameras cannot read an inverted code. Themes redefine only the colours below 16. */
const blackOnWhite = "\u001B[38;5;16;48;5;231m";
const reset = "\u001B[0m";

/** Draws two rows of modules on each line. Undefined if the lines would wrap. */
export function renderQrCode(text: string, columns = Infinity): string | undefined {
  const { data, size } = encode(text, { border });
  if (size > columns) return undefined;
  const lines = data.flatMap((row, y) => {
    if (y % 2 === 1) return [];
    const cells = row.map((isDark, x) => cellOf(isDark, data[y + 1]?.[x] ?? false));
    return `${blackOnWhite}${cells.join("")}${reset}\n`;
  });
  return lines.join("");
}

function cellOf(isUpperDark: boolean, isLowerDark: boolean): string {
  if (isUpperDark) return isLowerDark ? "█" : "▀";
  return isLowerDark ? "▄" : " ";
}
