import type { TokenView, ToldNodes } from "../../core/access/token-view.ts";
import { renderTable, type Screen } from "./table.ts";
import { age, shortDuration } from "./times.ts";

/** Access tokens with what they are good for, and until when. */
export function renderTokens(
  tokens: readonly TokenView[],
  screen: Screen & { readonly now: number },
): string {
  const rows = tokens.map(({ id, name, scope, createdAt, createdBy, expiresAt }) => [
    name,
    scope,
    `${age(createdAt, screen.now)} ago by ${createdBy}`,
    expiresAt === null ? "never" : expiryText(Date.parse(expiresAt) - screen.now),
    id,
  ]);
  return renderTable(["NAME", "SCOPE", "MADE", "EXPIRES", "ID"], rows, screen);
}

function expiryText(leftMs: number): string {
  return leftMs > 0 ? `in ${shortDuration(leftMs)}` : `${shortDuration(-leftMs)} ago`;
}

/** Where a change to a token does not hold yet. */
export function untoldSentence({ untold }: ToldNodes): string {
  const nodes = untold.join(", ");
  return untold.length === 1
    ? `${nodes} does not know of it yet, and learns of it once the others reach it.`
    : `${nodes} do not know of it yet, and learn of it once the others reach them.`;
}
