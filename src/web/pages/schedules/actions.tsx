import { useLocation } from "preact-iso";
import { useState } from "preact/hooks";

import type { ScheduleView } from "../../../core/schedule/view.ts";
import { isAlways } from "../../../core/spec/schedule-definition.ts";
import { counted } from "../../../present/count.ts";
import { api } from "../../api/request.ts";
import { link } from "../../api/urls.ts";
import { can, canChange } from "../../app/caller.ts";
import { Action } from "../../ui/action.tsx";
import { Icon } from "../../ui/icon.tsx";
import { AsFileButton } from "./as-file.tsx";
import { BackfillDialog } from "./backfill.tsx";

const runsContinue = "Its current runs continue until you cancel them, but are not restarted.";

interface ButtonProps {
  readonly schedule: ScheduleView;
  /** Only an icon, for a row of the list. */
  readonly isCompact?: boolean;
}

export function PauseAction({ schedule, isCompact }: ButtonProps) {
  const { name, title = name, paused, queued } = schedule;
  const isTimed = !isAlways(schedule);
  const verb = paused ? "Resume" : "Pause";
  async function togglePause(): Promise<string> {
    await api("PATCH /schedule/:name", { name }, { paused: !paused });
    return `${paused ? "Resumed" : "Paused"} ${title}.`;
  }
  const pausing = {
    title: `Pause ${title}?`,
    text: isTimed
      ? `This drops ${counted(queued, "queued tick")}. Existing runs continue.`
      : runsContinue,
    verb: "Pause",
  };
  return (
    <Action
      label={isCompact ? `${verb} ${title}` : verb}
      {...(isCompact && { look: "quiet", isIconOnly: true })}
      icon={paused ? "play" : "pause"}
      scope="submit"
      run={togglePause}
      {...(!paused && (queued > 0 || !isTimed) && { confirm: pausing })}
    />
  );
}

export function DuplicateLink({ schedule, isCompact }: ButtonProps) {
  if (schedule.private || !can("submit")) return null;
  return (
    <a
      class={isCompact ? "button quiet wide-only" : "button"}
      href={link("schedules", schedule.name, "duplicate")}
      title="Duplicate"
    >
      <Icon name="copy" />
      {!isCompact && "Duplicate"}
    </a>
  );
}

export function ScheduleActions({ schedule }: { readonly schedule: ScheduleView }) {
  const { route } = useLocation();
  const [isBackfilling, setBackfilling] = useState(false);
  if (!canChange(schedule)) return <DuplicateLink schedule={schedule} />;
  const { name, title = name, source } = schedule;

  async function runNow(): Promise<string> {
    const runs = await api("POST /schedule/:name/run", { name });
    return `Submitted ${counted(runs.length, "run")} of ${title}.`;
  }
  async function remove(): Promise<string> {
    await api("DELETE /schedule/:name", { name });
    route(link("schedules"));
    return `Deleted ${title}.`;
  }

  const isTimed = !isAlways(schedule);
  const effect = isTimed ? "It starts no more runs." : runsContinue;
  const comeback = source === null ? "" : ` Applying ${source} again brings it back.`;
  const deleting = {
    title: `Delete ${title}?`,
    text: `${effect} Its past runs remain.${comeback}`,
    verb: "Delete",
  };
  return (
    <>
      {isTimed && <Action label="Run now" icon="play" look="primary" scope="submit" run={runNow} />}
      <PauseAction schedule={schedule} />
      {isTimed && (
        <button type="button" class="button" onClick={() => setBackfilling(true)}>
          <Icon name="retry" />
          Backfill
        </button>
      )}
      <a class="button" href={link("schedules", name, "edit")}>
        <Icon name="edit" />
        Edit
      </a>
      <DuplicateLink schedule={schedule} />
      <AsFileButton schedule={schedule} />
      <Action
        label="Delete"
        icon="trash"
        scope="submit"
        isIrreversible
        confirm={deleting}
        run={remove}
      />
      {isBackfilling && (
        <BackfillDialog schedule={schedule} onClose={() => setBackfilling(false)} />
      )}
    </>
  );
}
