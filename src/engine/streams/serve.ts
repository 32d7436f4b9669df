// The task's node. It connects a stream to the keeper, or to a port of the task.

import { BlanketError } from "../../core/errors.ts";
import { limits } from "../../core/limits.ts";
import type { TaskRecord } from "../../core/record/record.ts";
import { isClaimedBy } from "../../core/register/value.ts";
import { sleep } from "../../core/sleep.ts";
import type { TaskSpec } from "../../core/spec/spec.ts";
import type { Frame, Link, OpenFrame } from "../../core/stream/frames.ts";
import type { StreamRequest, StreamVerb } from "../../core/stream/request.ts";
import { typeToRun } from "../../core/task-type/run-variables.ts";
import type { TaskType } from "../../core/task-type/task-type.ts";
import type { Clock } from "../../ports/clock.ts";
import type { Driver } from "../../ports/driver.ts";
import type { EnginePorts, EngineOptions } from "../base/ports.ts";
import { assertReady } from "../base/session.ts";
import type { Drivers } from "../drivers/drivers.ts";
import type { Run } from "../execution/runs.ts";
import { entryOfTask, type SubmittedFileDeps, tryReadingFile } from "../files/submitted-files.ts";
import type { Replica } from "../replica/replica.ts";
import { type ArrivalsDeps, awaitClients } from "./arrivals.ts";
import { type ExecDeps, execStream, signalStream, type Target } from "./exec.ts";
import { forwardLink } from "./forward.ts";
import type { OpenCommands } from "./open-commands.ts";
import { assertAllowed, refused } from "./refusals.ts";
import { notShared, sharedNamesOf, type SharedPortDeps, whileShared } from "./shared-port.ts";

interface StreamServerDeps extends ExecDeps, ArrivalsDeps, SubmittedFileDeps, SharedPortDeps {
  readonly ports: EnginePorts;
  readonly options: EngineOptions;
  readonly replica: Replica;
  readonly drivers: Drivers;
  readonly openCommands: OpenCommands;
}

interface State extends StreamServerDeps {
  readonly arrived: (run: Run, open: OpenFrame) => void;
}

/** Takes the client's frames, and returns those for the client. A refusal is a frame too. */
export type StreamServer = (
  request: StreamRequest,
  input: AsyncIterable<Frame>,
  signal: AbortSignal,
) => AsyncIterable<Frame>;

export function createStreamServer(deps: StreamServerDeps): StreamServer {
  const state: State = { ...deps, arrived: awaitClients(deps) };
  return (...stream) => withPings(deps.ports.clock, serve(state, ...stream));
}

async function* serve(
  state: State,
  request: StreamRequest,
  input: AsyncIterable<Frame>,
  signal: AbortSignal,
): AsyncGenerator<Frame> {
  const frames = input[Symbol.asyncIterator]();
  async function* connect(target: Target): AsyncGenerator<Frame> {
    let link: Link;
    try {
      link = await linkTo(state, request, target);
    } catch (error) {
      return yield errorFrame(error);
    }
    // Input that breaks off aborts `signal`.
    pass(frames, link).catch(() => undefined);
    yield* link.frames;
  }
  let target: Target;
  try {
    const { value: open } = (await frames.next()) as IteratorResult<Frame, undefined>;
    if (open?.kind !== "open")
      throw new BlanketError("BODY_MALFORMED", 'the first frame must have the kind "open".');
    target = await findTarget(state, request, open, signal);
  } catch (error) {
    return yield errorFrame(error);
  }
  if (!target.isGuest) return yield* connect(target);
  yield* whileShared(state, target, signal, (stop) => connect({ ...target, signal: stop }));
}

function errorFrame(error: unknown): Frame {
  if (!(error instanceof BlanketError)) throw error;
  return { kind: "error", code: error.code, message: error.message };
}

async function pass(frames: AsyncIterator<Frame>, link: Link): Promise<void> {
  for (let next = await frames.next(); next.done !== true; next = await frames.next())
    await link.send(next.value);
}

async function* withPings(clock: Clock, source: AsyncIterator<Frame>): AsyncGenerator<Frame> {
  for (let pending = source.next(); ;) {
    const { promise, resolve, reject } = Promise.withResolvers<IteratorResult<Frame> | undefined>();
    const cancel = clock.after(limits.streamPingMs, () => resolve(undefined));
    pending.then(resolve, reject);
    const next = await promise.finally(cancel);
    if (next?.done === true) return;
    yield next?.value ?? { kind: "ping" };
    if (next !== undefined) pending = source.next();
  }
}

const pollMs = { first: 2, max: 50 };

/** Waits until a claimed task has started or ended. */
async function findTarget(
  state: State,
  request: StreamRequest,
  open: OpenFrame,
  signal: AbortSignal,
): Promise<Target> {
  const { ports, options, runs, drivers } = state;
  const { id, verb } = request;
  assertAllowed(options);
  // A client that has started the task must reach the keeper, which then sees that it has left.
  let hasStartedIt = false;
  for (let pauseMs = pollMs.first; ; pauseMs = Math.min(2 * pauseMs, pollMs.max)) {
    assertReady(state);
    const record = await recordFor(state, request, signal.aborted && !hasStartedIt);
    const { spec, value } = record.decided;
    await tryReadingFile(state, spec);
    const run = runs.ofTask(id).find(({ attempt }) => attempt === value.n);
    const driver = drivers.of(run?.journal ?? spec);
    assertLocal(driver, verb);
    const isGuest = admit(state, request, record) === "guest";
    if (verb === "attach" && arrive(state, record, run, open)) hasStartedIt = true;
    if (value.phase === "CLOSED" || (run && record.started[run.attempt])) {
      const isOwner = request.owner === state.replica.rows.ownerOf(record);
      return { record, driver, run, open, signal, isOwner, isGuest, limits: request.limits };
    }
    await sleep(ports.clock, pauseMs);
  }
}

async function recordFor(
  { replica, options }: State,
  { id, verb }: StreamRequest,
  hasLeft: boolean,
) {
  const record = replica.live(id)?.working ?? (await replica.fetch(id));
  const value = record?.decided.value;
  const isEnded = verb === "exec" && value?.phase === "CLOSED";
  if (record && !hasLeft && (isEnded || isClaimedBy(value, options.nodeId))) return record;
  throw new BlanketError("TRANSITION_ILLEGAL", `${id} is no longer running on ${options.name}.`);
}

function assertLocal({ name, traits }: Driver, verb: string): void {
  if (traits.isLocal) return;
  const message = `${verb} is not supported with the driver ${name}, whose tasks do not run on the node.`;
  throw new BlanketError("FEATURE_UNSUPPORTED", message);
}

/** A guest reaches only the shared ports. */
function admit(state: State, request: StreamRequest, record: TaskRecord): "entrant" | "guest" {
  const { verb, isAdmin } = request;
  const { spec } = record.decided;
  const own = entryOfTask(state.ports, spec)?.type;
  const why = isAdmin ? undefined : whyOnlyAdmins(state, own, spec);
  if (why === undefined && verb !== "forward-shared") return "entrant";
  // Only the type can tell whether its task may share a port.
  const isTypeKnown = own !== undefined && typeToRun(own, spec) !== undefined;
  if (isForward(verb) && isTypeKnown && sharedNamesOf(state, record).length > 0) return "guest";
  if (verb === "forward-shared") throw notShared(record, []);
  const closed = verb === "forward" && isTypeKnown ? " and shares no port now" : "";
  throw new BlanketError(
    "SCOPE_EXCEEDED",
    `${verb} needs scope admin for this task, because it ${why}${closed}; use such a token.`,
  );
}

/** A shell could print the task's secrets, and set the variables that its type forbids. */
function whyOnlyAdmins({ options }: State, own: TaskType | undefined, spec: TaskSpec) {
  if (options.strictEnvironment === true || own?.isStrict === true)
    return "has a strict environment";
  const type = own && typeToRun(own, spec);
  // The task user can read the secrets of other steps too.
  return type?.secrets.length !== 0 || spec.asTaskUser === true ? "may have secrets" : undefined;
}

function isForward(verb: StreamVerb): boolean {
  return verb === "forward" || verb === "forward-shared";
}

/** Returns whether the task was waiting for a client. */
function arrive(state: State, { id, decided }: TaskRecord, run: Run | undefined, open: OpenFrame) {
  const { tty, interactive, here } = decided.spec;
  if (!tty && !interactive)
    throw refused(
      `${id} has no terminal; use \`blanket shell\` or \`blanket logs -f\`, or start it with --tty.`,
    );
  if (run === undefined || run.launched || !interactive) return false;
  if (here && open.environment?.["PATH"] === undefined)
    throw refused(
      `${id} waits for the environment of \`blanket run --here\`; run that command again.`,
    );
  state.arrived(run, open);
  return true;
}

async function linkTo(state: State, request: StreamRequest, target: Target): Promise<Link> {
  const { verb, id, owner = "" } = request;
  if (isForward(verb)) return forwardLink(state, target);
  const { record, open, signal } = target;
  const stream =
    verb === "attach"
      ? { id, attempt: record.decided.value.n, offset: open.offset }
      : await (verb === "exec" ? execStream : signalStream)(state, target);
  const link = await state.ports.runner.open?.(stream, signal);
  if (link === undefined) throw refused(`${verb} is not supported on ${state.options.name}.`);
  return verb === "exec" ? state.openCommands.track(target, stream, link, owner) : link;
}
