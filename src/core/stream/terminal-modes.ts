// A program sets a terminal's modes once, and expects them to stay. They have to be set again for a
// client that attaches later, and reset for one that leaves. The sequences are those of xterm.

export interface TerminalModes {
  /** Takes the next bytes of the output. A sequence may be split between calls. */
  push(bytes: Uint8Array): void;
  /** Brings a terminal in its default modes to this point of the output. */
  setUp(): string;
  /** The same for a terminal that has seen only an earlier part of the output. */
  catchUp(): string;
  /** Returns a terminal from this point to its default modes. */
  tearDown(): string;
  /** Whether a program draws the screen: it uses the alternate one, or hides the cursor. */
  isFullScreen(): boolean;
}

/** The last sequence that changed a mode. */
interface Setting {
  readonly sequence: string;
  /** Undefined if the mode is at its default. */
  readonly undo: string | undefined;
}

const escape = "\u001B";
const escapeByte = 0x1b;
const csi = `${escape}[`;
/** Longer than any sequence of interest. It bounds the memory that other output can take. */
const sequenceLengthMax = 128;

/** DEC private modes by number. Those with the same name replace each other. */
const privateModes = new Map(
  Object.entries({
    cursorKeys: [1],
    autoWrap: [7],
    cursor: [25],
    screen: [47, 1047, 1049],
    keypad: [66],
    mouse: [9, 1000, 1002, 1003],
    focus: [1004],
    mouseUtf8: [1005],
    mouseSgr: [1006],
    mouseUrxvt: [1015],
    mousePixels: [1016],
    paste: [2004],
  }).flatMap(([name, numbers]) => numbers.map((number) => [number, name] as const)),
);
const onByDefault = ["autoWrap", "cursor"];
const softResetModes = ["cursorKeys", "autoWrap", "cursor", "keypad", "region"];

/**
 * These are only undone. A program sets the scrolling region again when it redraws. The keyboard
 * protocols would hide the detach key from the client, and programs still read plain keys.
 */
const notRestored = ["region", "otherKeys", "kittyKeys"];

export function createTerminalModes(): TerminalModes {
  const settings = new Map<string, Setting>();
  /** The start of a sequence whose end has not come yet. */
  let pending = "";

  function take(byte: number): void {
    const isCancel = byte === 0x18 || byte === 0x1a;
    if (byte === escapeByte) pending = escape;
    else if (isCancel || pending.length >= sequenceLengthMax) pending = "";
    // Other control characters may come in the middle of a sequence.
    else if (byte >= 0x20) {
      const isFinal = pending === escape ? byte !== 0x5b : byte >= 0x40;
      pending += String.fromCharCode(byte);
      if (!isFinal) return;
      apply(settings, pending);
      pending = "";
    }
  }

  function restore(isWanted: (setting: Setting) => boolean): string {
    const wanted = [...settings].filter(
      ([name, set]) => !notRestored.includes(name) && isWanted(set),
    );
    return wanted.map(([, { sequence }]) => sequence).join("") + pending;
  }

  return {
    push(bytes) {
      for (let at = 0; at < bytes.length; at += 1) {
        if (pending === "") at = bytes.indexOf(escapeByte, at);
        if (at < 0) return;
        take(bytes[at] ?? 0);
      }
    },
    setUp: () => restore(({ undo }) => undo !== undefined),
    catchUp: () => restore(() => true),
    tearDown() {
      // The screen comes last, because each of the two has its own keyboard protocol.
      const others = [...settings].filter(([name]) => name !== "screen");
      return [...others.map(([, { undo }]) => undo), settings.get("screen")?.undo].join("");
    },
    isFullScreen: () => ["screen", "cursor"].some((name) => settings.get(name)?.undo !== undefined),
  };
}

function apply(settings: Map<string, Setting>, sequence: string): void {
  const body = sequence.slice(1);
  const set = (name: string, undo: string | false) =>
    void settings.set(name, { sequence, undo: undo || undefined });
  if (/^\[\?[\d;]+[hl]$/.test(body)) applyPrivate(settings, body);
  else if (body === "=" || body === ">") set("keypad", body === "=" && `${escape}>`);
  else if (body === "c") settings.clear();
  else if (body === "[!p") for (const name of softResetModes) settings.delete(name);
  // Resetting the region moves the cursor, so that is saved first.
  else if (/^\[[\d;]*r$/.test(body))
    set("region", /\d/.test(body) && `${escape}7${csi}r${escape}8`);
  else if (/^\[>4(?:;\d*)?m$/.test(body)) set("otherKeys", /;[1-9]/.test(body) && `${csi}>4m`);
  else if (/^\[[<>]\d*u$/.test(body)) set("kittyKeys", body[1] === ">" && `${csi}<u`);
}

function applyPrivate(settings: Map<string, Setting>, body: string): void {
  const isOn = body.endsWith("h");
  for (const number of body.slice(2, -1).split(";").map(Number)) {
    const name = privateModes.get(number);
    if (name === undefined) continue;
    const switched = (on: boolean): string => `${csi}?${number}${on ? "h" : "l"}`;
    const isDefault = isOn === onByDefault.includes(name);
    settings.set(name, { sequence: switched(isOn), undo: isDefault ? undefined : switched(!isOn) });
  }
}
