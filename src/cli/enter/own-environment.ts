import { readFileSync } from "node:fs";

import { sayWarnings } from "../terminal/terminal.ts";

/** The variables that `run --here` sends. */
export function ownEnvironment(): Record<string, string> {
  const all = Object.entries({ PATH: "/usr/bin:/bin", ...beforeLauncher(), ...process.env });
  const own = all.filter(([name]) => !name.startsWith("BLANKET_"));
  // Node.js decodes bytes that are not UTF-8 as this character.
  const changed = own.filter(([, value]) => value.includes("\uFFFD"));
  sayWarnings(changed.map(([name]) => `${name} is not UTF-8, so the task gets a changed value`));
  return Object.fromEntries(own);
}

/** dash drops exported functions, so `bin/blanket` passes on the environment that it was given. */
function beforeLauncher(): Record<string, string> {
  const descriptor = process.env["BLANKET_ENVIRON_FD"];
  if (descriptor === undefined) return {};
  const text = Buffer.from(readFileSync(Number(descriptor), "ascii"), "base64").toString();
  const entries = text.split("\0").flatMap((entry) => {
    const at = entry.indexOf("=");
    return at > 0 ? [[entry.slice(0, at), entry.slice(at + 1)]] : [];
  });
  return Object.fromEntries(entries);
}
