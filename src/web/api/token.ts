import { signal } from "@preact/signals";

import { uiRoot } from "./urls.ts";

/** Several clusters can share one origin behind different prefixes. */
const key = `blanket token ${uiRoot}`;

/** The access token that requests carry. It is never put into a URL or a cookie. */
export const token = signal(sessionStorage.getItem(key) ?? localStorage.getItem(key) ?? undefined);

/** True once the node has asked for a token, or has rejected the current one. */
export const needsToken = signal(false);

/** True if the node has stopped accepting the token that the user signed in with. */
export const wasRejected = signal(false);

/** Keeps the token until the tab is closed, or on this device if `isRemembered`. */
export function setToken(value: string | undefined, isRemembered = false): void {
  for (const storage of [sessionStorage, localStorage]) storage.removeItem(key);
  if (value !== undefined) (isRemembered ? localStorage : sessionStorage).setItem(key, value);
  token.value = value;
  wasRejected.value = false;
}

/** Forgets a rejected token, because each use counts towards the node's limit on invalid ones. */
export function askForToken(): void {
  if (token.peek() !== undefined) {
    setToken(undefined);
    wasRejected.value = true;
  }
  needsToken.value = true;
}
