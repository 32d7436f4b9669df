// The frames of a stream into a task (docs/rest.md#streams-into-a-task). They pass unchanged from
// the client to the keeper. The first byte says whether the rest is JSON, data or stderr.

import { joinChunks } from "../bytes.ts";
import { BlanketError, type ErrorCode, orUndefined } from "../errors.ts";
import { limits } from "../limits.ts";

export interface TerminalSize {
  readonly columns: number;
  readonly rows: number;
}

/** The client's first frame. */
export interface OpenFrame {
  readonly kind: "open";
  /** The client's terminal. `exec` gives its command a terminal only with this. */
  readonly terminal?: TerminalSize | undefined;
  /** Variables for `exec`, or for a task with `here`. They are never stored. */
  readonly environment?: Readonly<Record<string, string>> | undefined;
  /** For `attach`: the offset in the terminal's output at which to continue. */
  readonly offset?: number | undefined;
  /** For `exec`: a shell command line. */
  readonly command?: string;
  /** For `forward`: the name or the number of a port. */
  readonly port?: string;
  /** For `forward`, instead of `port`: only ask whether the task listens on this port. */
  readonly probe?: string;
  readonly signal?: string;
}

export interface ExitFrame {
  readonly kind: "exit";
  readonly exitCode?: number | undefined;
  readonly signal?: string | undefined;
  readonly reason?: string | undefined;
  /** In the answer to a probe: the host name of the task's machine. */
  readonly host?: string;
}

/** With its start time, a pid names one process even after it has been reused. */
export interface ProcessName {
  readonly pid: number;
  readonly startTicks: number;
}

export type Frame =
  | { readonly kind: "data" | "stderr"; readonly bytes: Uint8Array }
  | OpenFrame
  /** The stream is connected. It comes again if a slow client has missed output. */
  | { readonly kind: "ready"; readonly offset: number }
  /** The first process of an `exec`. The keeper tells its daemon, which does not pass it on. */
  | ({ readonly kind: "process" } & ProcessName)
  | ({ readonly kind: "resize" } & TerminalSize)
  /** `end` follows the sender's last data. */
  | { readonly kind: "end" | "ping" }
  /** Either of these is the last frame. A stream that ends without one broke off. */
  | ExitFrame
  | { readonly kind: "error"; readonly code: ErrorCode; readonly message: string };

/** Both directions of a stream. Its owner closes it with an abort signal. */
export interface Link {
  readonly frames: AsyncIterable<Frame>;
  /** Resolves when there is room for the next frame, or when the link is closed. */
  send(frame: Frame): Promise<void>;
}

const channels = ["control", "data", "stderr"] as const;
const lengthBytes = 4;

export function encodeFrame(frame: Frame): Uint8Array {
  return withLength(frame).subarray(lengthBytes);
}

/** For a byte stream, which does not keep the boundaries of messages. */
export function withLength(frame: Frame): Uint8Array {
  // A client's control frame can have any field, also `bytes`.
  const isData = frame.kind === "data" || frame.kind === "stderr";
  const body = isData ? frame.bytes : new TextEncoder().encode(JSON.stringify(frame));
  const bytes = new Uint8Array(lengthBytes + 1 + body.length);
  new DataView(bytes.buffer).setUint32(0, 1 + body.length);
  bytes[lengthBytes] = isData ? channels.indexOf(frame.kind) : 0;
  bytes.set(body, lengthBytes + 1);
  return bytes;
}

type Check = (value: unknown) => boolean;
type Checks = Readonly<Record<string, Check>>;

const isText: Check = (value) => typeof value === "string";
const isCount: Check = (value) => Number.isSafeInteger(value) && Number(value) >= 0;
const isCells: Check = (value) => isCount(value) && Number(value) <= 0xff_ff;
const isObject: Check = (value) => typeof value === "object" && value !== null;
const size: Checks = { columns: isCells, rows: isCells };

function maybe(check: Check): Check {
  return (value) => value === undefined || check(value);
}

function wrongField(value: unknown, checks: Checks): string | undefined {
  const fields = value as Readonly<Record<string, unknown>>;
  return Object.entries(checks).find(([name, check]) => !check(fields[name]))?.[0];
}

const checksByKind = new Map<unknown, Checks>(
  Object.entries({
    open: {
      terminal: maybe((value) => isObject(value) && wrongField(value, size) === undefined),
      environment: maybe((all) => isObject(all) && Object.values(all as object).every(isText)),
      offset: maybe(isCount),
      command: maybe(isText),
      port: maybe(isText),
      probe: maybe(isText),
      signal: maybe(isText),
    },
    ready: { offset: isCount },
    process: { pid: isCount, startTicks: isCount },
    resize: size,
    end: {},
    exit: { exitCode: maybe(isCount), signal: maybe(isText), reason: maybe(isText) },
    error: { code: isText, message: isText },
  }),
);

/** A frame of a later version counts as a ping. @throws BODY_MALFORMED */
export function decodeFrame(message: Uint8Array): Frame {
  const [kind, bytes] = [channels[message[0] ?? -1], message.subarray(1)];
  if (kind === undefined) throw malformed("does not start with the byte 0, 1 or 2");
  if (kind !== "control") return { kind, bytes };
  const value = orUndefined<unknown>(() => JSON.parse(new TextDecoder().decode(bytes)));
  if (!isObject(value)) throw malformed("is not a JSON object");
  const checks = checksByKind.get((value as Frame).kind);
  if (checks === undefined) return { kind: "ping" };
  const wrong = wrongField(value, checks);
  if (wrong !== undefined) throw malformed(`has an invalid ${wrong}`);
  return value as Frame;
}

/** Returns a function that takes chunks of a byte stream. @throws BODY_MALFORMED */
export function createFrameSplitter(): (chunk: Uint8Array) => readonly Frame[] {
  let chunks: Uint8Array[] = [];
  let [heldBytes, neededBytes] = [0, lengthBytes];
  return (chunk) => {
    chunks.push(chunk);
    heldBytes += chunk.length;
    if (heldBytes < neededBytes) return [];
    const frames: Frame[] = [];
    let rest = chunks.length === 1 ? chunk : joinChunks(chunks);
    for (neededBytes = lengthBytes; rest.length >= lengthBytes; neededBytes = lengthBytes) {
      neededBytes += new DataView(rest.buffer, rest.byteOffset).getUint32(0);
      if (neededBytes > 4 * limits.streamFrameBytesMax) throw malformed("is too large");
      if (rest.length < neededBytes) break;
      frames.push(decodeFrame(rest.subarray(lengthBytes, neededBytes)));
      rest = rest.subarray(neededBytes);
    }
    [chunks, heldBytes] = [rest.length === 0 ? [] : [rest], rest.length];
    return frames;
  };
}

export async function* framesOf(bytes: AsyncIterable<Uint8Array>): AsyncGenerator<Frame> {
  const split = createFrameSplitter();
  for await (const chunk of bytes) yield* split(chunk);
}

export async function* bytesOfFrames(frames: AsyncIterable<Frame>): AsyncGenerator<Uint8Array> {
  for await (const frame of frames) yield withLength(frame);
}

function malformed(problem: string): BlanketError {
  return new BlanketError("BODY_MALFORMED", `a frame ${problem}; see docs/rest.md.`);
}
