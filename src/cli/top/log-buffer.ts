// oxlint-disable no-control-regex
import { span, styles, widthOf, type Line, type Span, type Style } from "./styled.ts";

/**
 * Turns a task's output into styled lines. No escape sequence passes through: colours are parsed
 * into styles, and all other sequences are dropped.
 */
export interface LogBuffer {
  /** A chunk may end anywhere, even inside a character or an escape sequence. */
  write(stream: string, bytes: Uint8Array): void;
  /** Adds a line that is not the task's output. */
  note(text: string): void;
  /** The last lines, followed by each stream's unfinished line. */
  lines(): readonly Line[];
}

/** With the next limit, this bounds memory however much a task prints. */
export const logLinesMax = 2_000;
/** A longer line continues on a new one. */
const lineCharactersMax = 1_000;
/** An unfinished sequence that is longer than this is treated as text. */
const sequenceCharactersMax = 4_096;
const tabColumns = 8;

/**
 * CSI; a string such as OSC or DCS; any other escape; a control character; text. A newline ends a
 * string too, so that one without a terminator cannot hide the rest of the log.
 */
const token =
  /\x1b\[[0-?]*[ -/]*[@-~]|\x1b[\]PX^_][^\x07\x1b\n]*\x07?|\x1b[ -/]*[0-~]|\p{Cc}|\P{Cc}{1,500}/gu;
const unfinished = /\x1b(?:\[[0-?]*[ -/]*|[\]PX^_][^\x07\x1b\n]*|[ -/]*)$/;

interface Stream {
  readonly decoder: InstanceType<typeof TextDecoder>;
  pending: string;
  style: Style;
  line: Span[];
  characters: number;
  /** After `\r`, the next text replaces the line. */
  isAtStart: boolean;
}

export function createLogBuffer(): LogBuffer {
  const streams = new Map<string, Stream>();
  let finished: Line[] = [];

  function add(line: Line): void {
    finished.push(line);
    if (finished.length >= 2 * logLinesMax) finished = finished.slice(-logLinesMax);
  }

  return {
    write(name, bytes) {
      const stream = streams.get(name) ?? newStream();
      streams.set(name, stream);
      const text = stream.pending + stream.decoder.decode(bytes, { stream: true });
      stream.pending = unfinished.exec(text.slice(-sequenceCharactersMax))?.[0] ?? "";
      for (const [part] of text.slice(0, text.length - stream.pending.length).matchAll(token)) {
        if (part !== "\n") apply(stream, part);
        if (part !== "\n" && stream.characters < lineCharactersMax) continue;
        add(stream.line);
        clear(stream);
      }
    },
    note: (text) => add([span(text, styles.dim)]),
    lines() {
      const open = [...streams.values()].flatMap(({ line }) =>
        line.length > 0 ? [[...line]] : [],
      );
      return [...finished.slice(-logLinesMax), ...open];
    },
  };
}

/** For text that other commands print, which may have colours. */
export function styledLines(text: string): readonly Line[] {
  const buffer = createLogBuffer();
  buffer.write("", Buffer.from(text));
  return buffer.lines();
}

function newStream(): Stream {
  const decoder = new TextDecoder();
  return { decoder, pending: "", style: {}, line: [], characters: 0, isAtStart: false };
}

function clear(stream: Stream): void {
  stream.line = [];
  stream.characters = 0;
  stream.isAtStart = false;
}

function apply(stream: Stream, part: string): void {
  if (part === "\t" || !/^\p{Cc}/u.test(part)) return append(stream, part);
  // Spinners use "go to column 1" and "erase the line" in place of `\r`.
  if (/^(?:\r|\x1b\[[01]?G)$/.test(part)) stream.isAtStart = true;
  else if (part === "\x1b[2K" || (stream.isAtStart && /^\x1b\[0?K$/.test(part))) clear(stream);
  else if (part === "\b") backspace(stream);
  else if (/^\x1b\[[\d;:]*m$/.test(part)) stream.style = restyle(stream.style, part.slice(2, -1));
}

function append(stream: Stream, part: string): void {
  if (stream.isAtStart) clear(stream);
  const text = part === "\t" ? " ".repeat(tabColumns - (widthOf(stream.line) % tabColumns)) : part;
  stream.line.push(span(text, stream.style));
  stream.characters += text.length;
}

function backspace(stream: Stream): void {
  const last = stream.line.pop();
  if (last === undefined) return;
  const text = last.text.replace(/.$/u, "");
  stream.characters -= last.text.length - text.length;
  if (text !== "") stream.line.push({ ...last, text });
}

/** Blinking and hidden text are left out on purpose. */
const keptAttributes = new Set([1, 2, 3, 4, 7, 9]);
const sgrParameter =
  /[34]8;5;\d+|[34]8;2;\d+;\d+;\d+|58;5;\d+|58;2;\d+;\d+;\d+|[\d:]+|(?<=^|;)(?=;|$)/g;
const foregroundCode = /^(?:[39][0-7]|38;5;\d{1,3}|38;2(?:;\d{1,3}){3})$/;
const backgroundCode = /^(?:(?:4|10)[0-7]|48;5;\d{1,3}|48;2(?:;\d{1,3}){3})$/;

function restyle(before: Style, parameters: string): Style {
  let style = before;
  for (const [parameter] of parameters.matchAll(sgrParameter)) {
    // The colon form may have an empty colour space: `38:2::255:0:0`.
    const code = parameter.replaceAll(/:+/g, ";").replace(/^0+(?=\d)/, "");
    const number = Number(code);
    const { attributes = [] } = style;
    if (number === 0) style = {};
    else if (foregroundCode.test(code)) style = { ...style, foreground: code };
    else if (backgroundCode.test(code)) style = { ...style, background: code };
    else if (number === 39) style = { ...style, foreground: undefined };
    else if (number === 49) style = { ...style, background: undefined };
    else {
      const ended = number === 22 ? [1, 2] : [number, number - 20];
      const others = attributes.filter((attribute) => !ended.includes(attribute));
      style = { ...style, attributes: keptAttributes.has(number) ? [...others, number] : others };
    }
  }
  return style;
}
