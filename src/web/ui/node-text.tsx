import { messageOf } from "../api/request.ts";
import { spansOf } from "./code-spans.ts";

/**
 * A sentence that the node wrote for a terminal, with its `commands` as code. It is not for a
 * user's text, such as a title, whose backticks must stay.
 */
export function NodeText({ text }: { readonly text: string }) {
  return (
    <>
      {spansOf(text).map((span, index) =>
        span.isCode ? <code key={index}>{span.text}</code> : span.text,
      )}
    </>
  );
}

/** The message of a failed request, or a message itself. Shows nothing for `undefined`. */
export function ErrorNotice({ error }: { readonly error: unknown }) {
  if (error === undefined) return null;
  return (
    <p class="notice" data-tone="danger" role="alert">
      <NodeText text={messageOf(error)} />
    </p>
  );
}
