import { signal } from "@preact/signals";

import { BlanketError } from "../../core/errors.ts";
import { api, messageOf } from "../api/request.ts";
import { forgetTokens, idOf, storedLinkToken, storeToken } from "../api/token.ts";
import logo from "../logo.svg";
import { Command } from "../ui/copy.tsx";
import { ErrorNotice } from "../ui/node-text.tsx";

/** The node waits a few seconds for each peer to confirm. */
const revokeMsMax = 15_000;

/** A link's token that the browser has forgotten, but that is still valid. */
const unrevoked = signal<{ readonly token: string; readonly problem: string } | undefined>(
  undefined,
);

/** Also revokes the link's token that `value` replaces, because no sign-out could do that later. */
export function signInWith(value: string, kind: Parameters<typeof storeToken>[1]): Promise<void> {
  const replaced = kind === "tab" ? undefined : storedLinkToken();
  storeToken(value, kind);
  return revokeAndReload(replaced === value ? undefined : replaced);
}

export function signOut(): Promise<void> {
  const token = storedLinkToken();
  forgetTokens();
  return revokeAndReload(token);
}

async function revokeAndReload(token: string | undefined): Promise<void> {
  unrevoked.value = undefined;
  if (token === undefined) return location.reload();
  try {
    await api("POST /token/sign-out", {}, undefined, {
      headers: { authorization: `Bearer ${token}` },
      signal: AbortSignal.timeout(revokeMsMax),
      outlivesPage: true,
    });
  } catch (error) {
    if (!isNothingToRevoke(error)) {
      unrevoked.value = { token, problem: messageOf(error) };
      return;
    }
  }
  location.reload();
}

/** The token has ended already, or has fewer rights than any link gives. */
function isNothingToRevoke(error: unknown): boolean {
  return error instanceof BlanketError && ["TOKEN_INVALID", "SCOPE_EXCEEDED"].includes(error.code);
}

/** Replaces the page from the moment that its caller has gone until it loads again. */
export function Ended() {
  const failure = unrevoked.value;
  return (
    <main class="sign-in">
      <div class="card stack">
        <img src={logo} alt="" width="36" height="36" />
        {failure === undefined ? (
          <p class="muted">One moment…</p>
        ) : (
          <>
            <h1>The token was not revoked</h1>
            <ErrorNotice error={failure.problem} />
            <p>
              This browser has forgotten the token of your sign-in link, but a copy of it would
              still work. Try again, or have an admin run:
            </p>
            <Command text={`blanket token rm ${idOf(failure.token)}`} />
            <button
              type="button"
              class="button primary"
              onClick={() => void revokeAndReload(failure.token)}
            >
              Try again
            </button>
            <button type="button" class="button" onClick={() => location.reload()}>
              Continue
            </button>
          </>
        )}
      </div>
    </main>
  );
}
