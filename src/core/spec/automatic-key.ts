// The idempotency keys that Blanket's own clients make up, so that they can repeat a request.

const automaticKey = /^auto-[\da-f-]{36}$/;

export function automaticKeyOf(uuid: string): string {
  return `auto-${uuid}`;
}

export function isAutomaticKey(key: string): boolean {
  return automaticKey.test(key);
}

/** The key that a user has chosen, if any. */
export function chosenKeyOf({ key }: { readonly key: string | null }): string | null {
  return key !== null && isAutomaticKey(key) ? null : key;
}
