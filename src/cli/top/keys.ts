// oxlint-disable no-control-regex

/** One character, a name such as `up` or `ctrl-c`, or pasted text. */
export type Key = string | { readonly pasted: string };

const names: Readonly<Record<string, string>> = {
  "\r": "enter",
  "\n": "enter",
  "\t": "tab",
  "\b": "backspace",
  "\x7f": "backspace",
  "\x1b": "escape",
};

/** By the end of a CSI or SS3 sequence. Terminals differ on Home and End. */
const sequences: Readonly<Record<string, string>> = {
  A: "up",
  B: "down",
  C: "right",
  D: "left",
  H: "home",
  F: "end",
  Z: "shift-tab",
  "1~": "home",
  "7~": "home",
  "4~": "end",
  "8~": "end",
  "5~": "page-up",
  "6~": "page-down",
};

const token = /\x1b\[200~(.*?)\x1b\[201~|\x1b[[O]([0-?]*[@-~])|./gsu;
const unfinished = /\x1b\[200~(?!.*\x1b\[201~).*$|\x1b(?:[[O][0-?]*)?$/s;

/**
 * `rest` is the start of a sequence or a paste: put it before the next input. If it is a lone ESC
 * and nothing follows soon, the user pressed Escape.
 */
export function decodeKeys(input: string): {
  readonly keys: readonly Key[];
  readonly rest: string;
} {
  const rest = unfinished.exec(input)?.[0] ?? "";
  const matches = [...input.slice(0, input.length - rest.length).matchAll(token)];
  const keys = matches.flatMap(([whole, pasted, sequence]): readonly Key[] => {
    if (pasted !== undefined) return [{ pasted }];
    const name = sequence === undefined ? nameOf(whole) : sequences[sequence];
    return name === undefined ? [] : [name];
  });
  return { keys, rest };
}

function nameOf(character: string): string {
  const code = character.charCodeAt(0);
  return names[character] ?? (code < 0x20 ? `ctrl-${String.fromCharCode(code + 0x60)}` : character);
}
