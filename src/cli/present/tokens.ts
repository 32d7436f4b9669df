import type { TokenView, UnconfirmedNodes } from "../../core/access/token-view.ts";
import type { Rotation } from "../../core/membership/node-view.ts";
import { age, shortDuration } from "../../present/times.ts";
import { renderTable, type Screen } from "./table.ts";

export function renderTokens(
  tokens: readonly TokenView[],
  screen: Screen & { readonly now: number },
): string {
  const hasTypes = tokens.some(({ types }) => types !== undefined);
  const rows = tokens.map(({ id, name, scope, types, createdAt, createdBy, expiresAt }) => [
    name,
    scope,
    `${age(createdAt, screen.now)} ago by ${createdBy}`,
    expiresAt === null ? "never" : expiryText(Date.parse(expiresAt) - screen.now),
    id,
    ...(hasTypes ? [types?.join(",") ?? "(all)"] : []),
  ]);
  return renderTable(
    ["NAME", "SCOPE", "MADE", "EXPIRES", "ID", ...(hasTypes ? ["TYPES"] : [])],
    rows,
    screen,
  );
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
