import { stripVTControlCharacters } from "node:util";

import { encode } from "uqr";
import { expect, test } from "vitest";

import { renderQrCode } from "../../../../src/cli/web/qr-code.ts";

test("a QR code is black on white in any theme, has a margin, and never wraps", () => {
  const url = `http://192.168.1.20:8773/ui/#link=${"7d3f".repeat(8)}`;
  const lines = renderQrCode(url, 80).trimEnd().split("\n");
  for (const line of lines) expect(line).toContain("\u001B[38;5;16;48;5;231m");
  const modules = lines.flatMap((line) =>
    ["█▀", "█▄"].map((dark) =>
      Array.from(stripVTControlCharacters(line), (cell) => dark.includes(cell)),
    ),
  );
  expect(modules.slice(0, -1)).toEqual(encode(url, { border: 4 }).data);
  expect(renderQrCode(url, 30)).toBeUndefined();
});
