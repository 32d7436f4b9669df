import { shortIdDigits } from "../../../core/ids.ts";
import type { Blocker, KeptRoomView, Why } from "../../../core/placement/explanation.ts";
import {
  describeDeadline,
  describeLatestStart,
  describeWaysIn,
  distanceTo,
} from "../../../present/kept-room.ts";
import { link } from "../../api/urls.ts";
import { fullTime, now } from "../../ui/time.tsx";
import { NodeLink } from "./links.tsx";

/** The room that is kept for the task, or from it. */
export function KeptRoom({ why: { task, keptRoom, keptForOthers = [] } }: { readonly why: Why }) {
  return (
    <>
      {keptRoom && <OwnRoom room={keptRoom} id={task.id} />}
      {keptForOthers.map((room) => (
        <p key={room.node} class="task-holders">
          <NodeLink name={room.node} /> keeps room for{" "}
          {room.task === null ? "another task" : <IdLink id={room.task} />}. {describeWaysIn(room)}
        </p>
      ))}
    </>
  );
}

function OwnRoom({ room, id }: { readonly room: KeptRoomView; readonly id: string }) {
  return (
    <>
      {room.nodes.map(({ node, blockers }) => (
        <div key={node} class="task-holders">
          <p>
            <NodeLink name={node} /> keeps room for{" "}
            {room.task === id ? "it" : <IdLink id={room.task} />}.
            {blockers.length > 0 && " In its way:"}
          </p>
          {blockers.length > 0 && (
            <ul class="task-why-nodes" aria-label={`In its way on ${node}`} tabIndex={0}>
              {blockers.map((blocker) => (
                <BlockerRow key={blocker.id} blocker={blocker} />
              ))}
            </ul>
          )}
        </div>
      ))}
      <p>{describeLatestStart(room, timeText).join(" ")}</p>
    </>
  );
}

function BlockerRow({ blocker }: { readonly blocker: Blocker }) {
  return (
    <li data-tone="active">
      <span class="dot" />
      <span>
        <IdLink id={blocker.id} /> {blocker.name ?? blocker.type}
      </span>
      <span class="muted">
        {blocker.owner}, {describeDeadline(blocker, timeText)}
      </span>
    </li>
  );
}

function IdLink({ id }: { readonly id: string }) {
  return <a href={link("tasks", id)}>{id.slice(0, shortIdDigits)}</a>;
}

function timeText(at: string): string {
  return `${fullTime.format(Date.parse(at))} (${distanceTo(at, now.value)})`;
}
