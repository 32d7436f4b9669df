import { createRateLimit, type RateLimit } from "../../core/access/rate-limit.ts";
import { BlanketError, undefinedIf } from "../../core/errors.ts";
import { fitValues } from "../../core/hook/fit.ts";
import {
  type Delivery,
  type DeliveryResult,
  type HookRequest,
  hookSubmitter,
  payloadPath,
} from "../../core/hook/hook.ts";
import { readPayload } from "../../core/hook/payload.ts";
import { verifyDelivery } from "../../core/hook/verify.ts";
import { type NodeId, type TaskId, idOfKey } from "../../core/ids.ts";
import { limits } from "../../core/limits.ts";
import { assertInputAllowed } from "../../core/rights/restriction.ts";
import type { Environment } from "../../core/task-type/environment.ts";
import type { HookControl } from "../../ports/control/hooks.ts";
import type { SubmitControl, Submitted } from "../../ports/control/submit.ts";
import type { Secrets } from "../access/secrets.ts";
import { assertLoaded, assertReady, type Session } from "../base/session.ts";
import type { AppliedHook, AppliedHooks } from "../hooks/applied-hooks.ts";
import type { DeliveryLog } from "../hooks/delivery-log.ts";
import { callNode } from "../membership/call-node.ts";
import type { ExpiryTime } from "../membership/cluster-time.ts";
import type { NamedIndex } from "../replica/named-index.ts";
import type { PendingSubmissions } from "../replica/pending-submissions.ts";
import type { Replica } from "../replica/replica.ts";
import type { KeyedSubmitter } from "../submission/submit-keyed.ts";
import { settable } from "./access/restricted-input.ts";
import { fetchAllRules, type InputRulesDeps } from "./input-rules.ts";

interface HookApiDeps extends InputRulesDeps {
  readonly expiryTime: ExpiryTime;
  readonly session: Session;
  readonly replica: Replica;
  readonly named: NamedIndex;
  readonly pendingSubmissions: PendingSubmissions;
  readonly keyedSubmitter: KeyedSubmitter;
  readonly secrets: Secrets;
  readonly appliedHooks: AppliedHooks;
  readonly deliveryLog: DeliveryLog;
  readonly submitApi: SubmitControl;
}

/** A verified delivery, with its idempotency key. */
interface HookEvent extends HookRequest {
  readonly hook: AppliedHook;
  readonly key: string | undefined;
  /** Equal for the deliveries of one event, also without a key. */
  readonly id: string;
}

export function createHookApi(deps: HookApiDeps): HookControl {
  const { appliedHooks, deliveryLog } = deps;
  const perMinute = { countMax: limits.hookTasksPerMinuteMax, windowMs: 60_000 };
  const rate = createRateLimit(perMinute, limits.callersCountedMax);
  const find = (name: string) => appliedHooks.all().find((hook) => hook.name === name);
  return {
    async hooks({ deliveries: isGathered = true } = {}) {
      assertLoaded(deps);
      const hooks = appliedHooks.all().toSorted((a, b) => (a.name < b.name ? -1 : 1));
      const gathered = isGathered && hooks.length > 0 ? await gather(deps) : undefined;
      return hooks.map((hook) => ({
        name: hook.name,
        type: hook.type,
        verify: hook.verify,
        secret: hook.secret,
        problem: appliedHooks.problemOf(hook) ?? null,
        deliveries: gathered?.deliveries.filter((each) => each.hook === hook.name) ?? [],
        unanswered: gathered?.unanswered ?? [],
      }));
    },
    async deliver(name, request) {
      assertReady(deps);
      const hook = find(name);
      if (hook === undefined) throw unknownHook(deps, name);
      let event: HookEvent | undefined;
      try {
        event = verify(deps, hook, request);
        const result = (await findEarlier(deps, event)) ?? (await accept(deps, rate, event));
        deliveryLog.add(name, result, event.id);
        return result;
      } catch (error) {
        const reason = error instanceof BlanketError ? error.message : "internal error";
        const outcome = event ? "failed" : "rejected";
        deliveryLog.add(name, { outcome, task: null, reason }, event?.id);
        throw error;
      }
    },
    noteRefusedDelivery(name, { message: reason }) {
      if (find(name)) deliveryLog.add(name, { outcome: "rejected", task: null, reason });
    },
  };
}

/** Anybody can get this error, so it suggests no other name. */
function unknownHook({ session }: HookApiDeps, name: string): BlanketError {
  if (session.isSyncing) {
    return new BlanketError("NODE_SYNCING", "this node does not know all hooks yet; try again.");
  }
  const message = `no applied task type has the hook ${JSON.stringify(name.slice(0, 80))}; see \`blanket ls hooks\`.`;
  return new BlanketError("HOOK_UNKNOWN", message);
}

function verify(deps: HookApiDeps, hook: AppliedHook, request: HookRequest): HookEvent {
  const { cipher: signer, clock, hash } = deps.ports;
  const secret = deps.secrets.valueOf(hook.secret);
  if (secret === undefined || deps.appliedHooks.problemOf(hook) !== undefined) {
    const message = `the hook ${hook.name} is not set up correctly; run \`blanket doctor\`.`;
    throw new BlanketError("HOOK_UNAVAILABLE", message);
  }
  const verdict = verifyDelivery(hook.verify, { ...request, signer, secret, now: clock.now() });
  if (verdict.kind === "rejected")
    throw new BlanketError("SIGNATURE_INVALID", `${verdict.reason}.`);
  const { identity } = verdict;
  const id = hash(identity ?? request.body);
  return { ...request, hook, id, key: identity && `hook/${hook.name}/${id}` };
}

/** Comes before the payload is read, because the hook or its type may have changed since. */
async function findEarlier(
  deps: HookApiDeps,
  { hook, key, body }: HookEvent,
): Promise<DeliveryResult | undefined> {
  const { ports, replica, expiryTime } = deps;
  if (key === undefined) return undefined;
  const id = idOfKey(ports.hash, key);
  // A delivery in progress has a record before enough nodes have stored it.
  const record = await deps.keyedSubmitter.withKeyLock(id, async () => {
    await replica.live(id)?.committed;
    return replica.isOver(id, expiryTime()) ? undefined : replica.fetch(id);
  });
  // A user's task with this key is a conflict, which the submission reports.
  if (record?.decided.spec.owner !== hookSubmitter(hook.name)) return undefined;
  const first = record.decided.spec.files.find(({ path }) => path === payloadPath);
  const differs = first !== undefined && first.sha256 !== ports.hash(body);
  const reason = differs ? "the task has the same event id, but another payload" : null;
  return ifHeld(deps, id) ?? { outcome: "duplicate", task: id, reason };
}

function ifHeld({ pendingSubmissions }: HookApiDeps, task: TaskId): DeliveryResult | undefined {
  const reason = pendingSubmissions.reasonFor(task);
  return reason === undefined ? undefined : { outcome: "held", task, reason };
}

async function accept(
  deps: HookApiDeps,
  rate: RateLimit,
  event: HookEvent,
): Promise<DeliveryResult> {
  const { hook } = event;
  const reading = readPayload(hook, event);
  if (reading.kind === "ignored") return { outcome: "ignored", task: null, reason: reading.reason };
  assertResumed(deps, hook.name);
  countTask(rate, hook.name, deps.ports.clock.monotonic());
  const gaps = reading.unset.map(
    (name) => `the payload has no ${hook.variables[name]} for ${name}`,
  );
  try {
    const { task, created, warnings } = await submit(deps, event, reading.environment);
    const reason = [...gaps, ...warnings].join("; ") || null;
    const outcome = created ? "started" : "duplicate";
    return ifHeld(deps, task.id as TaskId) ?? { outcome, task: task.id, reason };
  } catch (error) {
    // Another node may have taken the event meanwhile, with another version of the type.
    const earlier = await findEarlier(deps, event);
    if (earlier !== undefined) return earlier;
    const isMissing = error instanceof BlanketError && error.code === "VARIABLE_MISSING";
    if (!isMissing || gaps.length === 0) throw error;
    throw new BlanketError(error.code, [...gaps, error.message].join("; "), error.details);
  }
}

/** The old cluster may still get the same events, or the restore may be a rehearsal. */
function assertResumed({ named }: HookApiDeps, name: string): void {
  if ((named.get("restore", "")?.phase ?? "resumed") === "resumed") return;
  const message = `the hook ${name} starts no task after a restore; run \`blanket restore --resume\`, and deliver it again.`;
  throw new BlanketError("HOOK_UNAVAILABLE", message);
}

function countTask(rate: RateLimit, name: string, now: number): void {
  const retryAfterSeconds = Math.ceil(rate.waitMs(name, now) / 1_000);
  if (retryAfterSeconds === 0) return rate.count(name, now);
  const message = `the hook ${name} has reached ${limits.hookTasksPerMinuteMax} tasks a minute on this node; deliver it again in ${retryAfterSeconds} s.`;
  throw new BlanketError("REQUESTS_TOO_MANY", message, { retryAfterSeconds });
}

/** Follows the rules of a token that is restricted to the type, and may upload only the payload. */
async function submit(
  deps: HookApiDeps,
  { hook: { name, type, variables }, key, body }: HookEvent,
  environment: Environment,
): Promise<Submitted> {
  const rules = { ...(await fetchAllRules(deps, type)), uploadPaths: [payloadPath] };
  // The hook's table declares any other variable, as a required one.
  const own = Object.keys(variables).filter(
    (each) => !rules.variables.some((one) => one.name === each),
  );
  const variable = own.find((each) => !Object.hasOwn(environment, each));
  if (variable !== undefined) {
    const message = `${type} needs the variable ${variable}; to make it optional, give it a default.`;
    throw new BlanketError("VARIABLE_MISSING", message, { variable });
  }
  const declared = [...rules.variables, ...own.map((each) => ({ name: each }))];
  assertInputAllowed(
    { ...rules, variables: declared },
    { environment, files: [{ path: payloadPath }] },
  );
  const { sha256, sizeBytes } = await deps.submitApi.upload(chunksOf(body));
  const files = [{ path: payloadPath, sha256, sizeBytes }];
  const owner = hookSubmitter(name);
  const submission = { type, tags: [], files, inherits: settable(rules), owner };
  return submitFitted(environment, (values) =>
    deps.submitApi.submit({ ...submission, environment: values, ...(key && { key }) }, owner),
  );
}

/**
 * The room for values depends on the type, on whether it has steps, and on how often its command
 * names them. Only a submission knows all that, so this halves the room until one is accepted.
 */
async function submitFitted(
  whole: Environment,
  send: (environment: Environment) => Promise<Submitted>,
): Promise<Submitted> {
  for (let bytesMax = limits.specBytesMax; ; bytesMax /= 2) {
    const { environment, notes } = fitValues(whole, bytesMax);
    try {
      const submitted = await send(environment);
      return { ...submitted, warnings: [...notes, ...submitted.warnings] };
    } catch (error) {
      const code = error instanceof BlanketError && error.code;
      const mayBeSize = code === "SPEC_TOO_LARGE" || code === "ENVIRONMENT_INVALID";
      if (!mayBeSize || bytesMax <= limits.hookValueBytesMin) throw error;
    }
  }
}

async function* chunksOf(body: Uint8Array): AsyncGenerator<Uint8Array> {
  yield body;
}

async function gather(deps: HookApiDeps) {
  const { members, options, deliveryLog } = deps;
  const others = members
    .all()
    .filter(({ status }) => status !== "left")
    .map(({ member }) => member.id)
    .filter((id) => id !== options.nodeId && !members.isRetired(id));
  const ask = (id: NodeId) =>
    callNode(deps, id, { kind: "deliveries" }, "deliveries").catch(undefinedIf("NODE_AWAY"));
  const answers = await Promise.all(others.map(ask));
  const all: Delivery[] = [
    ...deliveryLog.list(),
    ...answers.flatMap((one) => one?.deliveries ?? []),
  ];
  return {
    deliveries: all.toSorted((a, b) => b.at.localeCompare(a.at)),
    unanswered: others.filter((_id, index) => !answers[index]).map(members.nameOf),
  };
}
