import { useState } from "preact/hooks";

import type { ScheduleView } from "../../../core/schedule/view.ts";
import { isSubmittedType, runTypeName } from "../../../core/spec/submitted-file.ts";
import { useQuery } from "../../api/use-query.ts";
import { caller, can } from "../../app/caller.ts";
import { Command } from "../../ui/copy.tsx";
import { Dialog } from "../../ui/dialog.tsx";
import { Icon } from "../../ui/icon.tsx";
import { NodeText } from "../../ui/node-text.tsx";
import { save } from "../task/download.tsx";

interface Props {
  readonly schedule: Pick<ScheduleView, "name" | "title" | "account" | "task">;
}

/** Only for admins and the schedule's account, because the file is not masked. */
export function AsFileButton({ schedule }: Props) {
  const [isOpen, setOpen] = useState(false);
  const { account, task } = schedule;
  const hasOwnFile = task.type === runTypeName || isSubmittedType(task.type);
  const isOwn = account !== undefined && account === caller.value?.account;
  if (!can("admin") && !(can("submit") && isOwn && hasOwnFile)) return null;
  return (
    <>
      <button type="button" class="button" onClick={() => setOpen(true)}>
        <Icon name="download" />
        As file
      </button>
      {isOpen && <FileDialog schedule={schedule} onClose={() => setOpen(false)} />}
    </>
  );
}

function FileDialog({ schedule, onClose }: Props & { readonly onClose: () => void }) {
  const { name, title = name, task } = schedule;
  const { data, error } = useQuery("GET /schedule/:name/file", { name });
  return (
    <Dialog
      title={`${title} as a file`}
      error={error}
      verb="Download"
      isDisabled={data === undefined}
      onClose={onClose}
      onSubmit={() => data && save(new Blob([data.toml]), data.file)}
    >
      {data?.omitted.map((what) => (
        <p key={what} class="notice" data-tone="danger">
          The file lacks <NodeText text={what} />.
        </p>
      ))}
      {data && (
        <>
          {data.warnings.map((text) => (
            <p key={text} class="notice" data-tone="warning">
              Note: <NodeText text={text} />.
            </p>
          ))}
          <Command text={data.toml} label="Copy the file" />
          {data.uploads.length > 0 && (
            <>
              <p class="muted">The file needs the schedule's uploads. This saves both:</p>
              <Command text={`blanket schedule show ${name} --to .`} />
            </>
          )}
          {can("admin") && !isSubmittedType(task.type) && (
            <>
              <p class="muted">The file then takes the schedule over, with its history:</p>
              <Command text={`blanket apply ${data.file} --adopt`} />
            </>
          )}
        </>
      )}
    </Dialog>
  );
}
