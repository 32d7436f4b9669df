import { isTaskId } from "../../core/ids.ts";

export interface Target {
  /** Plain `http:` only. */
  readonly url: URL;
  readonly token: string | undefined;
  readonly silenceMs?: number;
}

export type GetJson = (path: string) => Promise<unknown>;

interface RpcRequest {
  readonly path: string;
  readonly resolve: (value: unknown) => void;
  readonly reject: (error: Error) => void;
}

/**
 * Pipelines GET requests over one raw socket: requests made in the same tick go out in one write,
 * and the responses arrive in order. This avoids `node:http`, which adds half of Node's startup
 * time. Rejects anything but a 200 with JSON, and the caller then falls back to the full client.
 */
export function createPipeline(target: Target): GetJson {
  let questions: RpcRequest[] = [];
  return (path) =>
    new Promise((resolve, reject) => {
      if (questions.push({ path, resolve, reject }) > 1) return;
      queueMicrotask(() => {
        ask(target, questions);
        questions = [];
      });
    });
}

function ask({ url, token, silenceMs = 10_000 }: Target, questions: readonly RpcRequest[]): void {
  const socket = process.getBuiltinModule("node:net").connect({
    host: url.hostname.replace(/^\[(.*)\]$/, "$1"),
    port: Number(url.port || 80),
  });
  const chunks: Buffer[] = [];
  const fail = (error: Error) => {
    for (const { reject } of questions) reject(error);
  };
  socket.setTimeout(silenceMs, () => socket.destroy(new Error("no response")));
  socket.on("error", fail);
  socket.on("data", (chunk: Buffer) => chunks.push(chunk));
  socket.on("end", () => {
    try {
      answer(Buffer.concat(chunks), questions);
    } catch (error) {
      fail(error instanceof Error ? error : new Error(String(error)));
    }
  });
  const authorization = token === undefined ? "" : `authorization: Bearer ${token}\r\n`;
  const task = process.env["BLANKET_TASK_ID"] ?? "";
  const origin = isTaskId(task) ? `blanket-task: ${task}\r\n` : "";
  const head = `host: ${url.host}\r\naccept: application/json\r\n${authorization}${origin}`;
  const requests = questions.map(({ path }, index) => {
    const isLast = index === questions.length - 1;
    return `GET ${path} HTTP/1.1\r\n${head}connection: ${isLast ? "close" : "keep-alive"}\r\n\r\n`;
  });
  socket.write(requests.join(""));
}

/** Parses consecutive responses, each of which must have a Content-Length. */
function answer(bytes: Buffer, questions: readonly RpcRequest[]): void {
  let from = 0;
  for (const { resolve } of questions) {
    const headEnd = bytes.indexOf("\r\n\r\n", from);
    const head = bytes.toString("latin1", from, headEnd);
    const length = Number(/\r\ncontent-length: *(\d+)(?:\r\n|$)/i.exec(head)?.[1]);
    const end = headEnd + 4 + length;
    const isPlain = headEnd >= 0 && head.startsWith("HTTP/1.1 200 ") && end <= bytes.length;
    if (!isPlain) throw new Error("unexpected response");
    resolve(JSON.parse(bytes.toString("utf8", headEnd + 4, end)));
    from = end;
  }
}
