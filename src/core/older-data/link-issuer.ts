// Releases up to the baseline store no issuer in a token from a sign-in link, only `createdBy`.

interface Named {
  readonly id: string;
  readonly name: string;
  readonly createdAt: number;
}

/**
 * The id of the token that issued the link, or undefined if a local user did. A name is reused only
 * after its token has ended, so it is the last one that got the name before the link was redeemed.
 */
export function issuerIdByName(
  { createdBy, createdAt }: { readonly createdBy: string; readonly createdAt: number },
  tokens: readonly Named[],
): string | undefined {
  const named = tokens
    .filter(({ name }) => name === createdBy)
    .toSorted((a, b) => a.createdAt - b.createdAt);
  // The clock of the node that created the issuer may have been ahead.
  return (named.findLast((token) => token.createdAt <= createdAt) ?? named[0])?.id;
}
