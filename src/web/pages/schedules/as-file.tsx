import { useState } from "preact/hooks";

import { messageOf } from "../../api/request.ts";
import { useQuery } from "../../api/use-query.ts";
import { can } from "../../app/caller.ts";
import { Command } from "../../ui/copy.tsx";
import { Dialog } from "../../ui/dialog.tsx";
import { Icon } from "../../ui/icon.tsx";
import { save } from "../task/download.tsx";

/** Only for admins, because the file is not masked. */
export function AsFileButton({ name }: { readonly name: string }) {
  const [isOpen, setOpen] = useState(false);
  if (!can("admin")) return null;
  return (
    <>
      <button type="button" class="button" onClick={() => setOpen(true)}>
        <Icon name="download" />
        As file
      </button>
      {isOpen && <FileDialog name={name} onClose={() => setOpen(false)} />}
    </>
  );
}

function FileDialog({ name, onClose }: { readonly name: string; readonly onClose: () => void }) {
  const { data, error } = useQuery("GET /schedule/:name/file", { name });
  const problems = error
    ? [messageOf(error)]
    : (data?.omitted ?? []).map((what) => `The file lacks ${what}.`);
  return (
    <Dialog
      title={data?.file ?? name}
      verb="Download"
      isDisabled={data === undefined}
      onClose={onClose}
      onSubmit={() => data && save(new Blob([data.toml]), data.file)}
    >
      {problems.map((text) => (
        <p key={text} class="notice" data-tone="danger">
          {text}
        </p>
      ))}
      {data && (
        <>
          {data.warnings.map((text) => (
            <p key={text} class="notice" data-tone="warning">
              Note: {text}.
            </p>
          ))}
          <Command text={data.toml} label="Copy the file" />
          {data.uploads.length > 0 && (
            <>
              <p class="muted">The file needs the schedule's uploads. This saves both:</p>
              <Command text={`blanket schedule show ${name} --to .`} />
            </>
          )}
          <p class="muted">The file then takes the schedule over, with its history:</p>
          <Command text={`blanket apply ${data.file} --adopt`} />
        </>
      )}
    </Dialog>
  );
}
