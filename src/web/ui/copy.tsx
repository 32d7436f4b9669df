import { useState } from "preact/hooks";

import { Icon } from "./icon.tsx";

export function CopyButton({
  text,
  label = "Copy",
}: {
  readonly text: string;
  readonly label?: string;
}) {
  const [isCopied, setCopied] = useState(false);
  async function onClick(): Promise<void> {
    await copy(text);
    setCopied(true);
    setTimeout(() => setCopied(false), 1_500);
  }
  return (
    <button
      type="button"
      class="button quiet icon"
      title={label}
      aria-label={label}
      onClick={() => void onClick()}
    >
      <Icon name={isCopied ? "check" : "copy"} />
    </button>
  );
}

/** The clipboard API exists only on HTTPS and localhost, and many nodes serve plain HTTP. */
async function copy(text: string): Promise<void> {
  if (isSecureContext) return navigator.clipboard.writeText(text);
  const fill = (event: ClipboardEvent): void => {
    event.clipboardData?.setData("text/plain", text);
    event.preventDefault();
  };
  document.addEventListener("copy", fill, { once: true });
  document.execCommand("copy");
}

/** A shell command that the user can copy. */
export function Command(props: { readonly text: string; readonly label?: string }) {
  const { text, label = "Copy the command" } = props;
  return (
    <div class="command">
      <code>{text}</code>
      <CopyButton text={text} label={label} />
    </div>
  );
}
