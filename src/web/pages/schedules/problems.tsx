// The notices at the top of a schedule's page.

import type { ScheduleView } from "../../../core/schedule/view.ts";
import { counted } from "../../../present/count.ts";
import {
  adviceFor,
  failingChannels,
  outdatedText,
  restartsRuns,
} from "../../../present/schedule.ts";
import { api } from "../../api/request.ts";
import { useQuery } from "../../api/use-query.ts";
import { canChange } from "../../app/caller.ts";
import { Action } from "../../ui/action.tsx";
import { NodeText } from "../../ui/node-text.tsx";
import { fullTime } from "../../ui/time.tsx";
import { capitalized } from "./parts.tsx";

interface Props {
  readonly schedule: ScheduleView;
}

export function Problems({ schedule }: Props) {
  const { state, reason, cause } = schedule;
  const advice = adviceFor(schedule).join(" ");
  const isUnwanted = state === "ACTIVE" || state === "HELD" || cause === "file-gone";
  return (
    <>
      {reason !== null && isUnwanted && <Problem text={capitalized(reason)} />}
      {advice !== "" && (
        <p class="muted">
          <NodeText text={advice} />
        </p>
      )}
      <UndeliveredAlerts schedule={schedule} />
      <OutdatedRuns schedule={schedule} />
    </>
  );
}

function Problem({ text }: { readonly text: string }) {
  return (
    <p class="notice" data-tone="danger">
      <NodeText text={text} />
    </p>
  );
}

/** The schedule has only its messages about missed ticks. The channel knows those of its runs. */
function UndeliveredAlerts({ schedule }: Props) {
  const hasAlerts = (schedule.alerts?.to.length ?? 0) > 0;
  // A delivery has no event.
  const { data = [] } = useQuery("GET /channel/", hasAlerts ? {} : undefined, { everyMs: 3_000 });
  const channels = failingChannels(schedule, data);
  const messages = schedule.notifications.filter(
    ({ channel, error }) => error !== null && !channels.some(({ name }) => name === channel),
  );
  const texts = [
    ...channels.map(
      ({ name, error, pausedUntil }) =>
        `Its alerts do not reach ${name}${pauseText(pausedUntil)}: ${error}`,
    ),
    ...messages.map(
      ({ channel, error, pausedUntil }) =>
        `A message about missed ticks did not reach ${channel}${pauseText(pausedUntil)}: ${error}`,
    ),
  ];
  return [...new Set(texts)].map((text) => <Problem key={text} text={text} />);
}

function pauseText(until: string | undefined): string {
  return until === undefined ? "" : `, which is paused until ${fullTime.format(Date.parse(until))}`;
}

function OutdatedRuns({ schedule }: Props) {
  const { name, title = name, outdatedRuns = [] } = schedule;
  const text = outdatedText(schedule);
  if (text === undefined) return null;
  const runs = outdatedRuns.length === 1 ? "the run" : counted(outdatedRuns.length, "run");

  async function restart(): Promise<string> {
    await Promise.all(outdatedRuns.map((id) => api("PUT /task/:id/cancel", { id })));
    return `Restarting ${runs} of ${title}.`;
  }
  const confirm = {
    title: `Restart ${runs} of ${title}?`,
    text: "The running command is stopped. The schedule then starts its current task.",
    verb: "Restart",
  };
  return (
    <div class="notice row" data-tone="warning" role="status">
      <span class="grow schedules-outdated">
        {text}.{!restartsRuns(schedule) && " Only new runs use the current task."}
      </span>
      {restartsRuns(schedule) && canChange(schedule) && (
        <Action
          label={`Restart ${runs}`}
          icon="retry"
          scope="submit"
          isIrreversible
          confirm={confirm}
          run={restart}
        />
      )}
    </div>
  );
}
