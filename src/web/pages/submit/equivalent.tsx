import { token } from "../../api/token.ts";
import { apiUrl } from "../../api/urls.ts";
import { Command } from "../../ui/copy.tsx";
import { Card } from "../../ui/page.tsx";
import { blanketCommand, curlCommand } from "./commands.ts";
import type { Submission } from "./submission.ts";

/** The commands that submit what the form has. */
export function Equivalent({ submission }: { readonly submission: Submission }) {
  const target = { url: apiUrl("/"), needsToken: token.value !== undefined };
  const curl = curlCommand(submission, target);
  const notes = [
    submission.uploads.length > 0 && "Run them in the directory that has the files.",
    target.needsToken && "They read your access token from $BLANKET_TOKEN.",
  ].filter(Boolean);
  return (
    <Card title="From a terminal">
      <div class="stack submit-commands">
        <section class="field" aria-label="blanket command">
          <small>Command line</small>
          <Command text={blanketCommand(submission, target)} />
        </section>
        <section class="field" aria-label="curl command">
          <small>REST API</small>
          {curl === undefined ? (
            <small>
              {submission.secrets
                ? "A curl command would show the secrets."
                : "curl cannot upload a file with =, %22, %0A or %0D in its path."}
            </small>
          ) : (
            <Command text={curl} />
          )}
        </section>
        {notes.length > 0 && <p class="muted">{notes.join(" ")}</p>}
      </div>
    </Card>
  );
}
