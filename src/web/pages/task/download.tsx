import { useState } from "preact/hooks";

import type { Endpoint } from "../../../client/api/endpoint.ts";
import { messageOf, open } from "../../api/request.ts";
import { token } from "../../api/token.ts";
import { apiUrl } from "../../api/urls.ts";
import { Icon } from "../../ui/icon.tsx";
import { toast } from "../../ui/overlays.tsx";

/** The browser reads a blob only some time after the click. */
const blobLifeMs = 60_000;

/** Saves a REST resource as a file. @throws the errors of `open` */
export async function download(target: Endpoint, name: string): Promise<void> {
  const response = await open(target);
  if (token.peek() !== undefined) return save(await response.blob(), name);
  // A link cannot carry a token or report an error, but it streams to the disk.
  await response.body?.cancel();
  click(apiUrl(target.path), name);
}

/** The name of a download, without its extension. */
export function stemOf(id: string, item: number | undefined): string {
  return item === undefined ? id : `${id}-${item}`;
}

export function save(content: Blob, name: string): void {
  // A blob has the page's origin, so it must never have a type that a browser would run.
  const url = URL.createObjectURL(new Blob([content], { type: "application/octet-stream" }));
  click(url, name);
  setTimeout(() => URL.revokeObjectURL(url), blobLifeMs);
}

function click(href: string, name: string): void {
  Object.assign(document.createElement("a"), { href, download: name }).click();
}

interface DownloadButtonProps {
  /** The accessible name. */
  readonly name: string;
  /** Shows the name next to the icon. */
  readonly isLabelled?: boolean;
  run(): Promise<void>;
}

export function DownloadButton({ name, isLabelled, run }: DownloadButtonProps) {
  const [isBusy, setBusy] = useState(false);
  async function onClick(): Promise<void> {
    if (isBusy) return;
    setBusy(true);
    await run().catch((error: unknown) => toast(`Not downloaded. ${messageOf(error)}`, "danger"));
    setBusy(false);
  }
  return (
    <button
      type="button"
      class={isLabelled ? "button" : "button quiet icon"}
      title={name}
      aria-label={name}
      aria-busy={isBusy}
      onClick={() => void onClick()}
    >
      <Icon name={isBusy ? "spinner" : "download"} />
      {isLabelled && name}
    </button>
  );
}
