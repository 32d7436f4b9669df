import { didYouMean } from "../../core/did-you-mean.ts";
import { BlanketError } from "../../core/errors.ts";
import { eventNames, type EventName } from "../../core/events/event.ts";
import { splitCommas } from "../schema/text-checks.ts";

const groups = [...new Set(eventNames.map(groupOf))];

/**
 * Parses `?types=`: event names, or groups (the part before the colon). An empty list selects all
 * events.
 *
 * @throws QUERY_INVALID
 */
export function parseEventNames(text: string | undefined): ReadonlySet<EventName> {
  const words = text === undefined ? [] : splitCommas(text);
  return new Set(words.length === 0 ? eventNames : words.flatMap(namesOf));
}

function namesOf(word: string): readonly EventName[] {
  const named = eventNames.filter((name) => name === word || groupOf(name) === word);
  if (named.length > 0) return named;
  const close = didYouMean(word, [...eventNames, ...groups]);
  const advice =
    close === undefined ? `valid events are ${eventNames.join(", ")}.` : `did you mean ${close}?`;
  throw new BlanketError(
    "QUERY_INVALID",
    `unknown event ${JSON.stringify(word.slice(0, 80))}; ${advice}`,
    { field: "types" },
  );
}

function groupOf(name: EventName): string {
  return name.slice(0, name.indexOf(":"));
}
