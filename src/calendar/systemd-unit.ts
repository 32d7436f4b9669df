// The syntax of systemd's unit files. @see systemd.syntax(7)

/** The values of each setting, such as `Timer.OnCalendar`, in the order of the file. */
export type Unit = ReadonlyMap<string, readonly string[]>;

function linesOf(text: string): readonly string[] {
  const lines = text.split(/\r\n?|\n/).map((line) => line.trim());
  const joined = lines.filter((line) => !/^[#;]/.test(line)).join("\n");
  return joined.replaceAll(/\\[^]/g, (pair) => (pair === "\\\n" ? " " : pair)).split("\n");
}

export function isSystemdUnit(text: string): boolean {
  return linesOf(text).some((line) => /^\[(?:Unit|Timer|Service)\]$/.test(line));
}

/** Whether the text has more than one timer or service. `systemctl cat` names each drop-in file. */
export function hasSeveralJobs(text: string): boolean {
  const lines = linesOf(text);
  return ["Timer", "Service"].some((section) => {
    const dropIn = new RegExp(String.raw`^# /.*${section.toLowerCase()}\.d/.*\.conf$`, "gm");
    const sections = lines.filter((line) => line === `[${section}]`).length;
    return sections - (text.match(dropIn)?.length ?? 0) > 1;
  });
}

/** The text may be several files in a row. An empty value clears the earlier ones. */
export function parseUnit(text: string): Unit {
  const unit = new Map<string, string[]>();
  let section = "";
  for (const line of linesOf(text)) {
    section = /^\[(.+)\]$/.exec(line)?.[1] ?? section;
    const [, name, value = ""] = /^([\w-]+)\s*=\s*(.*)$/.exec(line) ?? [];
    if (name === undefined) continue;
    const key = `${section}.${name}`;
    if (value !== "") {
      unit.set(key, [...(unit.get(key) ?? []), value.trim()]);
      continue;
    }
    // The triggers of a timer share one list.
    const cleared = isTrigger(key) ? [...unit.keys()].filter(isTrigger) : [key];
    for (const each of cleared) unit.delete(each);
  }
  return unit;
}

function isTrigger(key: string): boolean {
  return /^Timer\.On(?:Calendar|\w+Sec)$/.test(key);
}

const escapes: Readonly<Record<string, string>> = { s: " ", "\\": "\\", '"': '"', "'": "'" };
/** Text in double quotes, text in single quotes, or one other character. */
const piece = /"((?:\\.|[^"\\])*)"|'((?:\\.|[^'\\])*)'|(\\.|[^\s"'\\])/g;
const word = new RegExp(`(?:${piece.source})+`, "g");

/** The words of a value, without their quotes. Undefined for an open quote or a rare escape. */
export function wordsOf(value: string): readonly string[] | undefined {
  const hasRareEscape = value.matchAll(/\\(.)/g).some(([, letter = ""]) => !escapes[letter]);
  if (hasRareEscape || value.replaceAll(word, "").trim() !== "") return undefined;
  return (value.match(word) ?? []).map((each) =>
    each
      .replaceAll(piece, "$1$2$3")
      .replaceAll(/\\(.)/g, (_pair, letter: string) => escapes[letter] ?? ""),
  );
}
