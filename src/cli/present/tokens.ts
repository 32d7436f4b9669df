import type { OwnerLimits } from "../../core/access/owner.ts";
import type { TokenView, TokenWork, UnconfirmedNodes } from "../../core/access/token-view.ts";
import type { Rotation } from "../../core/membership/node-view.ts";
import { counted, countText } from "../../present/count.ts";
import { age, shortDuration } from "../../present/times.ts";
import { shortId } from "./short-id.ts";
import { renderTable, type Screen } from "./table.ts";

export function renderTokens(
  tokens: readonly TokenView[],
  screen: Screen & { readonly now: number },
): string {
  const hasTypes = tokens.some(({ types }) => types !== undefined);
  const hasOwners = tokens.some(
    (each) => (each.user ?? each.own ?? each.maxPriority) !== undefined,
  );
  const hasAccounts = tokens.some(({ account }) => account !== undefined);
  const hasLinks = tokens.some(({ issuer }) => issuer !== undefined);
  const rows = tokens.map(
    ({ id, name, scope, types, createdAt, createdBy, expiresAt, user, account, ...rest }) => [
      name,
      scope,
      `${age(createdAt, screen.now)} ago by ${createdBy}`,
      expiresAt === null ? "never" : expiryText(Date.parse(expiresAt) - screen.now),
      id,
      ...(hasTypes ? [types?.join(",") ?? "(all)"] : []),
      ...(hasOwners ? [user ?? name, limitsText(rest)] : []),
      ...(hasAccounts ? [account ?? "-"] : []),
      ...(hasLinks ? [issuerText(rest.issuer)] : []),
    ],
  );
  return renderTable(
    [
      "NAME",
      "SCOPE",
      "MADE",
      "EXPIRES",
      "ID",
      ...(hasTypes ? ["TYPES"] : []),
      ...(hasOwners ? ["OWNER", "LIMITS"] : []),
      ...(hasAccounts ? ["ACCOUNT"] : []),
      ...(hasLinks ? ["ISSUER"] : []),
    ],
    rows,
    screen,
  );
}

function issuerText(issuer: TokenView["issuer"]): string {
  if (issuer === undefined) return "-";
  if (issuer.token !== undefined) return `token ${issuer.token}`;
  return `${issuer.user} on ${issuer.node ?? "an unknown node"}`;
}

function limitsText({ own, maxPriority }: OwnerLimits): string {
  const parts = [own && "own", maxPriority !== undefined && `max-priority=${maxPriority}`];
  return parts.filter(Boolean).join() || "-";
}

function expiryText(leftMs: number): string {
  return leftMs > 0 ? `in ${shortDuration(leftMs)}` : `${shortDuration(-leftMs)} ago`;
}

/** Names the nodes that have not received a token change yet. */
export function untoldSentence({ untold }: UnconfirmedNodes): string {
  const nodes = untold.join(", ");
  return untold.length === 1
    ? `${nodes} has not received this change yet, and will apply it when it reconnects.`
    : `${nodes} have not received this change yet, and will apply it when they reconnect.`;
}

const tasksNamedMax = 10;

/** Names the work of a revoked token, and says how to stop what is left of it. */
export function workSentences(
  revoked: TokenView & TokenWork,
  isStopped: boolean,
): readonly string[] {
  const { id, name, schedules, tasks, taskCount, unstopped } = revoked;
  if (schedules.length + taskCount === 0) return [];
  const ids = tasks.slice(0, tasksNamedMax).map(shortId);
  const more = taskCount > ids.length ? ` and ${countText(taskCount - ids.length)} more` : "";
  const work = [
    schedules.length > 0 && `${counted(schedules.length, "schedule")}: ${schedules.join(", ")}`,
    taskCount > 0 && `${counted(taskCount, "unfinished task")}: ${ids.join(", ")}${more}`,
  ];
  return [
    ...work.flatMap((text) => (text ? `${name} made or changed ${text}.` : [])),
    ...unstopped.map((each) => `Could not stop ${each.name}: ${each.reason}`),
    isStopped && unstopped.length === 0
      ? "Stopped this work: schedules are paused, and tasks are cancelled."
      : `To stop this work: blanket token rm ${id} --stop`,
  ];
}

export function rotationSentences({ nodes, interrupted, away }: Rotation): readonly string[] {
  return [
    `Rotated the cluster secret on ${nodes.join(", ")}. Older join tokens no longer work there.`,
    ...interrupted.map(
      (name) =>
        `${name} stored the new secret and then became unreachable. It finishes the rotation when it reconnects.`,
    ),
    ...away.map(
      (name) =>
        `${name} was away and still has the old secret. Restart it with --join and the new token; it keeps its data.`,
    ),
  ];
}
