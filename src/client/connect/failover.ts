import { setTimeout as sleep } from "node:timers/promises";

import { BlanketError } from "../../core/errors.ts";
import { endpoint } from "../api/endpoint.ts";
import { noneAnswers } from "../failures.ts";
import type { Http, HttpRequest } from "../http.ts";

/** How long a node may take to answer before the next one is asked too. */
const headStartMs = { plain: 1_000, ssh: 5_000, inUse: 3_000 };
/** After this long without an answer, the node in use is checked before it gets a request. */
const trustedMs = 5_000;
/** The next node may hear of a new task a moment later than the one that was lost. */
const catchUpMs = 5_000;
const catchUpPauseMs = 200;

type Nodes = readonly [Http, ...Http[]];

/**
 * Sends requests to the first node that answers, and stays with it until it fails. A request is
 * then repeated on the next node, unless it may have arrived and is not safe to repeat.
 */
export function withFailover(nodes: Nodes): Http {
  const choice = createChoice(nodes);

  async function through<T>(
    use: (node: Http) => Promise<T>,
    { signal, isRepeatable }: Pick<HttpRequest, "signal" | "isRepeatable">,
  ): Promise<T> {
    for (let triesLeft = nodes.length; ;) {
      const node = await unlessAborted(choice.live(), signal);
      try {
        const result = await use(node);
        choice.heard(node);
        return result;
      } catch (error) {
        if (!(error instanceof BlanketError) || signal?.aborted === true) throw error;
        if (isRepeatable && error.code === "TASK_UNKNOWN" && choice.isNew()) {
          await sleep(catchUpPauseMs, undefined, { signal });
          continue;
        }
        if (!isNodeFailure(error)) throw error;
        choice.lost(node);
        triesLeft -= 1;
        const isUnsent = error.details["reason"] === "ECONNREFUSED";
        if (triesLeft === 0 || !(isRepeatable || isUnsent)) throw error;
      }
    }
  }

  const send = <T>(request: HttpRequest, use: (node: Http) => Promise<T>) =>
    through(use, { isRepeatable: request.method === "GET", ...request });

  return {
    get url() {
      return choice.current().url;
    },
    urls: nodes.map(({ url }) => url),
    connect: (use, signal) => through((node) => node.connect(use), { signal, isRepeatable: true }),
    open: (request) => send(request, (node) => node.open(request)),
    text: (request) => send(request, (node) => node.text(request)),
    json: <T>(request: HttpRequest) => send(request, (node) => node.json<T>(request)),
    close() {
      choice.close();
      for (const node of nodes) node.close();
    },
  };
}

function isNodeFailure({ code }: BlanketError): boolean {
  return code === "NODE_UNREACHABLE" || code === "NODE_STOPPING" || code === "STORE_UNAVAILABLE";
}

/** The node in use. Concurrent requests share one search for the next. */
function createChoice(nodes: Nodes) {
  let [current] = nodes;
  let state: "unused" | "inUse" | "lost" = "unused";
  let [heardAt, movedAt] = [-Infinity, -Infinity];
  let search: Promise<Http> | undefined;
  const closed = new AbortController();

  async function find(): Promise<Http> {
    const from = nodes.indexOf(current) + (state === "lost" ? 1 : 0);
    const order = [...nodes.slice(from), ...nodes.slice(0, from)];
    const found = await firstToAnswer(order, state === "inUse", closed.signal);
    heardAt = performance.now();
    if (state !== "unused" && found !== current) movedAt = heardAt;
    [current, state] = [found, "inUse"];
    return found;
  }

  return {
    current: () => current,
    isNew: () => performance.now() - movedAt < catchUpMs,
    async live(): Promise<Http> {
      if (state === "inUse" && performance.now() - heardAt < trustedMs) return current;
      return (search ??= find().finally(() => (search = undefined)));
    },
    heard(node: Http): void {
      if (node === current) heardAt = performance.now();
    },
    lost(node: Http): void {
      if (node === current) state = "lost";
    },
    close: () => closed.abort(),
  };
}

/**
 * Asks with a request that changes nothing, because a node that hangs accepts connections too. A
 * refusal, such as that of a token, is an answer.
 */
async function firstToAnswer(
  nodes: readonly Http[],
  isFirstInUse: boolean,
  closed: AbortSignal,
): Promise<Http> {
  const found = new AbortController();
  const answers: Promise<Http>[] = [];
  async function ask(node: Http): Promise<Http> {
    const own = new AbortController();
    const stop = (): void => own.abort();
    found.signal.addEventListener("abort", stop);
    try {
      await node.json({ ...endpoint("GET /version", {}), signal: own.signal });
    } catch (error) {
      if (!(error instanceof BlanketError) || isNodeFailure(error)) throw error;
    } finally {
      found.signal.removeEventListener("abort", stop);
    }
    found.abort();
    return node;
  }
  process.getBuiltinModule("node:events").setMaxListeners(0, found.signal);
  try {
    for (const node of nodes) {
      if (found.signal.aborted || closed.aborted) break;
      const kind = isFirstInUse && node === nodes[0] ? "inUse" : "plain";
      const waitMs = headStartMs[node.url.startsWith("ssh:") ? "ssh" : kind];
      const answer = ask(node);
      answers.push(answer);
      await Promise.race([answer, sleep(waitMs, undefined, found)]).catch(() => undefined);
    }
    return await Promise.any(answers);
  } catch (error) {
    const { errors } = error as AggregateError;
    throw noneAnswers(nodes.map(({ url }, index) => ({ url, error: errors[index] })));
  } finally {
    found.abort();
  }
}

/** Rejects as soon as `signal` aborts, and lets the work go on. */
function unlessAborted<T>(work: Promise<T>, signal: AbortSignal | undefined): Promise<T> {
  if (signal === undefined) return work;
  return new Promise((resolve, reject) => {
    const stop = (): void => reject(signal.reason);
    if (signal.aborted) stop();
    signal.addEventListener("abort", stop);
    void work.then(resolve, reject).finally(() => signal.removeEventListener("abort", stop));
  });
}
