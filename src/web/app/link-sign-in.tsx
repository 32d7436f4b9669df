import { signal } from "@preact/signals";
import { useEffect, useState } from "preact/hooks";

import { linkFragment } from "../../core/access/sign-in-link.ts";
import { api, messageOf } from "../api/request.ts";
import { token } from "../api/token.ts";
import logo from "../logo.svg";
import { ErrorNotice } from "../ui/node-text.tsx";
import { signInWith } from "./sign-out.tsx";

/** The code of the sign-in link that was opened, until it is used or dismissed. */
export const linkCode = signal<string | undefined>(undefined);

/** Moves a link's code out of the address, so that it is not bookmarked or shared. */
export function takeLinkCode(): void {
  if (!location.hash.startsWith(linkFragment)) return;
  linkCode.value = location.hash.slice(linkFragment.length);
  history.replaceState(history.state, "", location.pathname + location.search);
}

function dismiss(): void {
  linkCode.value = undefined;
}

export function LinkSignIn({ code }: { readonly code: string }) {
  // Somebody else's link must not move a user to that person's account unnoticed.
  const [isConfirmed, setConfirmed] = useState(token.peek() === undefined);
  const [problem, setProblem] = useState<string>();

  useEffect(() => {
    if (isConfirmed) redeem(code).catch((error: unknown) => setProblem(messageOf(error)));
  }, [code, isConfirmed]);

  return (
    <main class="sign-in">
      <div class="card stack">
        <img src={logo} alt="" width="36" height="36" />
        <h1>Sign in to Blanket</h1>
        {!isConfirmed && (
          <>
            <p>This browser has signed in before. Use the link only if you created it.</p>
            <button type="button" class="button primary" onClick={() => setConfirmed(true)}>
              Sign in with the link
            </button>
          </>
        )}
        <ErrorNotice error={problem} />
        {isConfirmed && problem === undefined ? (
          <p class="muted">Signing in…</p>
        ) : (
          <button type="button" class="button" onClick={dismiss}>
            Continue without the link
          </button>
        )}
      </div>
    </main>
  );
}

async function redeem(code: string): Promise<void> {
  // The node would refuse the request if the stored token has expired.
  const made = await api("POST /token/redeem", {}, { code }, { withoutToken: true });
  await signInWith(made.token, "link");
}
