// A page has one caller for as long as it is loaded. When the caller changes, the page loads again,
// so that nothing that it has cached reaches the next one.

import { signal } from "@preact/signals";

import { readCredential } from "../../core/access/credential.ts";
import { uiRoot } from "./urls.ts";

/** Several clusters can share one origin behind different prefixes. */
const keyOf = (name: string): string => `blanket ${name} ${uiRoot}`;

/** In session storage for one tab, or in local storage for all of them. */
const tokenKey = keyOf("token");
/** In local storage: the id of the remembered token, if the user has pasted it. */
const pastedKey = keyOf("pasted");
/** In local storage, each sign-out changes it. In session storage: the value that the tab knows. */
const signOutKey = keyOf("sign-out");
/** In session storage: the id of the token whose drafts the tab has. */
const authorKey = keyOf("author");
/** In session storage: the next page must say that the token was refused. */
const rejectedKey = keyOf("rejected");

/** The start of the keys in session storage that are deleted when the caller changes. */
export const draftPrefix = `${keyOf("draft")} `;

dropStaleData();

/** The access token that requests carry. It is never put into a URL or a cookie. */
export const token = signal(storedToken());

/** True if the node has stopped accepting the token that the user signed in with. */
export const wasRejected = sessionStorage.getItem(rejectedKey) !== null;
sessionStorage.removeItem(rejectedKey);

/** True once the node has asked for a token, or has rejected the current one. */
export const needsToken = signal(wasRejected);

/** True once the page's caller has gone. It then shows nothing of theirs. */
export const hasEnded = signal(false);

function storedToken(): string | undefined {
  return sessionStorage.getItem(tokenKey) ?? localStorage.getItem(tokenKey) ?? undefined;
}

/** Not secret. Empty unless `text` is an access token. */
export function idOf(text: string | undefined): string {
  return readCredential(text ?? "")?.id ?? "";
}

/**
 * Deletes what the tab has stored for an earlier caller. A tab that is closed or on another site
 * during a sign-out gets no event, so it compares what is stored.
 */
function dropStaleData(): void {
  const lastSignOut = localStorage.getItem(signOutKey) ?? "";
  const isSignedOut = (sessionStorage.getItem(signOutKey) ?? "") !== lastSignOut;
  if (isSignedOut) sessionStorage.removeItem(tokenKey);
  const author = idOf(storedToken());
  if (isSignedOut || sessionStorage.getItem(authorKey) !== author) dropDrafts();
  sessionStorage.setItem(signOutKey, lastSignOut);
  sessionStorage.setItem(authorKey, author);
}

function dropDrafts(): void {
  for (const key of Object.keys(sessionStorage))
    if (key.startsWith(draftPrefix)) sessionStorage.removeItem(key);
}

function endPage(): void {
  hasEnded.value = true;
  dropStaleData();
}

/** Loads the page again when another tab signs in or out. */
export function followOtherTabs(): void {
  const loadedAfter = sessionStorage.getItem(signOutKey);
  function check(): void {
    const isSignedOut = (localStorage.getItem(signOutKey) ?? "") !== loadedAfter;
    if (hasEnded.peek() || (!isSignedOut && storedToken() === token.peek())) return;
    endPage();
    location.reload();
  }
  addEventListener("storage", check);
  // The Back button may restore a page with its memory.
  addEventListener("pageshow", check);
}

/** The remembered token, unless the user has pasted it. */
export function storedLinkToken(): string | undefined {
  const remembered = localStorage.getItem(tokenKey) ?? undefined;
  return localStorage.getItem(pastedKey) === idOf(remembered) ? undefined : remembered;
}

/** Ends the page. A link's token and a remembered one are for every tab that has no other. */
export function storeToken(value: string, kind: "link" | "remembered" | "tab"): void {
  sessionStorage.removeItem(tokenKey);
  if (kind === "remembered") localStorage.setItem(pastedKey, idOf(value));
  (kind === "tab" ? sessionStorage : localStorage).setItem(tokenKey, value);
  endPage();
}

/** Ends the page, and every other tab. */
export function forgetTokens(): void {
  localStorage.setItem(signOutKey, `${Date.now()} ${Math.random()}`);
  localStorage.removeItem(tokenKey);
  localStorage.removeItem(pastedKey);
  endPage();
}

/** Forgets a rejected token, because each use counts towards the node's limit on invalid ones. */
export function askForToken(): void {
  if (hasEnded.peek()) return;
  dropDrafts();
  const rejected = token.peek();
  if (rejected === undefined) {
    needsToken.value = true;
    return;
  }
  // Another tab may have stored a valid token.
  for (const storage of [sessionStorage, localStorage])
    if (storage.getItem(tokenKey) === rejected) storage.removeItem(tokenKey);
  sessionStorage.setItem(rejectedKey, "");
  endPage();
  location.reload();
}
