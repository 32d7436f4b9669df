// Reads an installed unit, and brings it up to date without losing what people have put into it.
// @see systemd.syntax(7)

/** An installed unit keeps its own values of these. */
const chosen = /^(?:Environment |User$|WorkingDirectory$|StateDirectoryMode$|Limit)/;
/** Each line of these adds to a list. */
const lists = /^(?:After|Wants|WantedBy|ExecStartPre)$/;

interface Directive {
  readonly section: string;
  /** Two directives with one slot set the same thing. */
  readonly slot: string;
  readonly line: string;
}

export interface Refreshed {
  readonly text: string;
  /** The installed directives that the new unit no longer has. */
  readonly replaced: readonly string[];
}

/** `wanted` is the unit that this version would write. */
export function refreshUnit(installed: string, wanted: string): Refreshed {
  const [old, fresh] = [directivesOf(installed), directivesOf(wanted)];
  const isKept = ({ slot, line }: Directive): boolean => {
    const [rival] = inSlot(fresh, slot);
    // The node may have been given flags.
    const hasFlags = slot === "ExecStart" && line.startsWith(`${rival?.line} `);
    return rival === undefined || chosen.test(slot) || hasFlags;
  };
  const kept = old.filter(isKept);
  const isSet = (name: string): boolean => name in unitVariables(installed);
  const merged = [
    ...fresh.flatMap((each) => {
      const own = inSlot(kept, each.slot);
      return own.length > 0 || isSet(each.slot.replace(/^Environment /, "")) ? own : each;
    }),
    ...kept.filter(({ slot }) => inSlot(fresh, slot).length === 0),
  ];
  const sections = Map.groupBy(merged, ({ section }) => section);
  const text = [...sections]
    .map(([, all]) => all.map(({ line }) => `${line}\n`).join(""))
    .join("\n")
    .replace("\n\n", "\n");
  const lost = old.filter(({ line }) => !merged.some((each) => each.line === line));
  return { text, replaced: lost.map(({ line }) => line) };
}

/** The variables that a unit sets. */
export function unitVariables(unit: string): Readonly<Record<string, string>> {
  const lines = directivesOf(unit).filter(({ slot }) => slot.startsWith("Environment "));
  return Object.fromEntries(lines.flatMap(({ line }) => assignmentsOf(line)));
}

/** The machines that may start a unit. Empty if any may. */
export function unitHosts(unit: string): readonly string[] {
  return [...unit.matchAll(/^ConditionHost=\|?(\S+)/gm)].map(([, host = ""]) => host);
}

function inSlot(all: readonly Directive[], slot: string): readonly Directive[] {
  return all.filter((each) => each.slot === slot);
}

/** Comments and headers count too, so that they keep their places. */
function directivesOf(unit: string): readonly Directive[] {
  let section = "";
  const lines = unit.replaceAll(/^([^#;\n].*)\\\r?\n/gm, "$1 ").split("\n");
  return lines.flatMap((raw) => {
    const line = raw.trim().replace(/^(\w+)\s*=\s*/, "$1=");
    if (line.startsWith("[")) section = line;
    const [, key] = /^(\w+)=/.exec(line) ?? [];
    const name = key === "Environment" ? `${key} ${assignmentsOf(line)[0]?.[0] ?? ""}` : key;
    const slot = name === undefined || lists.test(name) ? line : name;
    return line === "" ? [] : { section, slot, line };
  });
}

function assignmentsOf(line: string): readonly (readonly [string, string])[] {
  const quoted = /"((?:[^"\\]|\\.)*)"|'([^']*)'/g;
  const words = line.slice("Environment=".length).match(/(?:"(?:[^"\\]|\\.)*"|'[^']*'|\S)+/g) ?? [];
  return words.map((word) => {
    const plain = word.replaceAll(quoted, "$1$2").replaceAll(/\\(["\\])|%(%)/g, "$1$2");
    return [plain.replace(/=.*/s, ""), plain.replace(/^[^=]*=?/, "")];
  });
}
