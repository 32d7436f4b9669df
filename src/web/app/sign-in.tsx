import { useState } from "preact/hooks";

import { BlanketError } from "../../core/errors.ts";
import { api, messageOf } from "../api/request.ts";
import { wasRejected } from "../api/token.ts";
import logo from "../logo.svg";
import { Command } from "../ui/copy.tsx";
import { ErrorNotice } from "../ui/node-text.tsx";
import { useBusy } from "../ui/use-busy.ts";
import { signInWith } from "./sign-out.tsx";

/** The node's own message gives advice for its command line. */
const refused =
  "This token is invalid, has expired or was revoked. Check that you pasted all of it, or create a new one as shown below.";

export function SignIn() {
  const [isBusy, once] = useBusy();
  const [problem, setProblem] = useState(
    wasRejected ? "Your token has expired or was revoked." : undefined,
  );

  async function signIn(form: HTMLFormElement): Promise<void> {
    const fields = new FormData(form);
    const value = (fields.get("token") as string).trim();
    if (!/^[!-~]+$/.test(value)) return setProblem("That is not an access token.");
    try {
      const headers = { authorization: `Bearer ${value}` };
      await api("GET /whoami", {}, undefined, { headers, withoutToken: true });
      await signInWith(value, fields.has("remember") ? "remembered" : "tab");
    } catch (error) {
      const isRefused = error instanceof BlanketError && error.code === "TOKEN_INVALID";
      setProblem(isRefused ? refused : messageOf(error));
    }
  }

  return (
    <main class="sign-in">
      <form
        class="card stack"
        onSubmit={(event) => {
          event.preventDefault();
          const form = event.currentTarget;
          void once(() => signIn(form));
        }}
      >
        <img src={logo} alt="" width="36" height="36" />
        <h1>Sign in to Blanket</h1>
        <p>Run this on the node's machine, then open its link or scan its QR code:</p>
        <Command text="blanket web link" />
        <p class="muted">Or sign in with a token.</p>
        <label class="field">
          Access token
          <input name="token" type="password" autocomplete="current-password" required autofocus />
        </label>
        <ErrorNotice error={problem} />
        <label class="check">
          <input name="remember" type="checkbox" />
          Remember on this device
        </label>
        <button class="button primary" aria-busy={isBusy} aria-disabled={isBusy}>
          Sign in
        </button>
        <p class="muted">To create a token, run this on a machine of the cluster:</p>
        <Command text="blanket token create --scope submit --name web" />
        <p class="muted">
          To also manage nodes and task types, use <code>--scope admin</code>.
        </p>
      </form>
    </main>
  );
}
