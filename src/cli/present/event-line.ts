import type { EventView, TaskEvent } from "../../core/events/event.ts";
import { harmless } from "../../present/harmless.ts";
import { shortId } from "./short-id.ts";
import { endText } from "./task-detail.ts";

/** Width of the longest event name. */
const nameColumns = "task:progress".length;

export function eventLine(event: EventView): string {
  return harmless(`${event.at}  ${event.event.padEnd(nameColumns)}  ${subject(event)}`.trimEnd());
}

function subject(event: EventView): string {
  switch (event.event) {
    case "gap":
      return "some events may have been missed; run `blanket ps` for the current state";
    case "task:progress":
      return words(shortId(event.id), `${Math.floor(event.progress)} %`, event.note);
    case "task:created":
    case "task:changed":
    case "task:ended":
    case "task:removed":
      return taskSubject(event);
    case "node:joined":
    case "node:suspect":
    case "node:dead":
    case "node:left":
    case "node:waking":
      return event.node;
    case "worker:added":
    case "worker:gone":
      return words(event.node, String(event.count), event.tags.join());
  }
}

function taskSubject(event: TaskEvent): string {
  const { id, type, state, node, preemptedBy, preemptedByDrain: drained } = event;
  const by = drained ? `the drain of ${drained}` : preemptedBy && shortId(preemptedBy);
  const end = by ? `preempted by ${by}` : endText(event);
  return words(shortId(id), type, state, node && `on ${node}`, end);
}

function words(...parts: readonly (string | null)[]): string {
  return parts.filter((part) => part !== null && part !== "").join(" ");
}
