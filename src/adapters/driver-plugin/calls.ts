import { badFinding, parseFinding, type Finding } from "../../plugins/driver-messages.ts";
import type { Params, Reply, Session } from "../../plugins/session.ts";
import type { DriverRequest } from "../../ports/driver.ts";
import { startParams, type Attempt } from "./attempt.ts";
import { finish, setJob, setTimer, untrack, voidAttempt, type State } from "./progress.ts";

/** The delay before a call that the plug-in answered with an error is repeated. */
const retryMs = 1_000;

/**
 * Makes the one call that brings the plug-in's view of the attempt closer to the node's, and then
 * the next. Nothing is queued, so a new process needs no special case: it has confirmed nothing.
 */
export function advance(state: State, attempt: Attempt): void {
  const { session } = state;
  if (session === undefined || attempt.isCalling || attempt.timers.has("retry")) return;
  const call = state.byPluginKey.has(attempt.key) && nextCall(state, session, attempt);
  if (!call) return;
  attempt.isCalling = true;
  void call().then(() => {
    attempt.isCalling = false;
    advance(state, attempt);
  });
}

function nextCall(
  state: State,
  session: Session,
  attempt: Attempt,
): (() => Promise<void>) | undefined {
  const { unsent, stop, leaseEnd } = attempt;
  if (attempt.end !== undefined) {
    return attempt.isAcknowledged ? () => forget(state, session, attempt) : undefined;
  }
  if (unsent !== undefined) return () => start(state, session, attempt, unsent);
  if (attempt.confirmedBy !== session) return () => inquire(state, session, attempt);
  if (stop !== undefined && stop !== attempt.stopSent) {
    return async () => {
      const reply = await ask(state, session, attempt, ["stop", { grace_ms: stop.graceMs }]);
      if (reply.kind === "result") attempt.stopSent = stop;
    };
  }
  if (!state.keepsLeases || leaseEnd === attempt.leaseEndSent) return undefined;
  return async () => {
    const reply = await ask(state, session, attempt, ["extend", leaseParams(state, attempt)]);
    if (reply.kind === "result") attempt.leaseEndSent = leaseEnd;
  };
}

function leaseParams({ clock }: State, { leaseEnd }: Attempt): Params {
  const leftMs = leaseEnd && Math.max(0, Math.floor(leaseEnd - clock.monotonic()));
  return { lease_ms: leftMs ?? null };
}

/** Only a result confirms the start. Anything else leads to `inquire`. */
async function start(
  state: State,
  session: Session,
  attempt: Attempt,
  request: DriverRequest,
): Promise<void> {
  attempt.unsent = undefined;
  attempt.heardFrom = session;
  attempt.leaseEndSent = attempt.leaseEnd;
  const params = { ...startParams(attempt.key, request), ...leaseParams(state, attempt) };
  const reply = await session.call("start", params);
  if (reply.kind === "result") attempt.confirmedBy = session;
  else if (reply.kind === "error") attempt.refusal = reply.message;
}

async function inquire(state: State, session: Session, attempt: Attempt): Promise<void> {
  attempt.heardFrom = session;
  attempt.stopSent = attempt.leaseEndSent = undefined;
  const { job } = attempt;
  const params = { offsets: attempt.logs.offsets(), directory: attempt.directory };
  const reply = await ask(state, session, attempt, ["inquire", params]);
  if (reply.kind !== "result" || attempt.end !== undefined) return;
  const finding = parseFinding(reply.result);
  if (finding === undefined) {
    session.fail(badFinding(reply.result));
    await session.ended;
    return undefined;
  }
  if (finding !== "found") return conclude(state, attempt, finding);
  attempt.confirmedBy = session;
  // The status still says why the plug-in could not be asked, unless it has sent a new one.
  if (attempt.job === job) setJob(state, attempt, { ...job, status: "" });
}

function conclude(state: State, attempt: Attempt, finding: Exclude<Finding, "found">): void {
  const { refusal, startedAt } = attempt;
  const [plugin, at] = [`the plug-in ${state.name}`, state.clock.now()];
  if (finding === "lost" || startedAt !== undefined) {
    const reason = `${plugin} does not know what became of the command`;
    return finish(state, attempt, { cause: "lost", at, reason });
  }
  if (refusal === undefined) return voidAttempt(state, attempt, `${plugin} never started it`);
  attempt.isNeverStarted = true;
  const reason = `${plugin} could not start it: ${refusal}`;
  finish(state, attempt, { cause: "unstartable", at, reason });
}

/** After `never`, the plug-in must keep the key, because the start may still be under way. */
async function forget(state: State, session: Session, attempt: Attempt): Promise<void> {
  const reply = attempt.isNeverStarted || (await session.call("forget", { key: attempt.key }));
  if (reply === true || reply.kind !== "down") untrack(state, attempt);
}

/** After an error, users see it as the attempt's status, and the next call waits. */
async function ask(
  state: State,
  session: Session,
  attempt: Attempt,
  [method, params]: readonly [string, Params],
): Promise<Reply> {
  const reply = await session.call(method, { key: attempt.key, ...params });
  if (reply.kind === "error" && attempt.end === undefined && state.session === session) {
    const status = `the plug-in ${state.name} answered ${method} with an error: ${reply.message}`;
    setJob(state, attempt, { ...attempt.job, status });
    setTimer(state, attempt, "retry", [retryMs, () => advance(state, attempt)]);
  }
  return reply;
}
