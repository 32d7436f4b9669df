import { useEffect, useMemo, useState } from "preact/hooks";

import { limits } from "../../../../core/limits.ts";
import { shownPattern } from "../../../../core/log/shown.ts";
import { useParameter } from "../../../app/parameters.ts";
import { Icon } from "../../../ui/icon.tsx";
import { lineAt } from "./buffer.ts";
import type { LogFeed } from "./feed.ts";
import { createSearcher, currentOf } from "./matches.ts";
import { type LogChoice, logFinder } from "./source.ts";

type Search = ReturnType<typeof useSearch>;

/** Each search reads the whole log, so it waits for a pause in the typing. */
const typingPauseMs = 200;

/** Has the node search the whole log, and moves the feed to the current match. */
export function useSearch(choice: LogChoice, feed: LogFeed, isLive: boolean) {
  const [text, setText] = useParameter("q");
  const [, redraw] = useState({});
  const pattern = useMemo(() => (text === "" ? undefined : shownPattern(text)), [text]);
  const searcher = useMemo(
    () => createSearcher(logFinder(choice), text, { show: feed.show, onChange: () => redraw({}) }),
    [feed, text],
  );
  useEffect(() => {
    const timer = setTimeout(searcher.start, typingPauseMs);
    return () => {
      clearTimeout(timer);
      searcher.stop();
    };
  }, [searcher]);
  useEffect(() => searcher.setLive(isLive), [searcher, isLive]);

  const view = searcher.view();
  const { lines } = feed.view();
  const place = currentOf(view.matches);
  const isLoaded = place !== undefined && feed.has(place);
  const line = useMemo(
    () => (isLoaded && pattern ? lineAt(lines, place, pattern) : undefined),
    [lines, place, pattern, isLoaded],
  );
  const target = line && { key: line.key, visit: view.visit };
  return { ...view, text, setText, pattern, target, step: searcher.step };
}

function statusOf({ matches, error }: Search): string {
  if (matches === undefined) return error === undefined ? "Searching…" : "";
  const { total, skipped } = matches.found;
  if (total === 0) return "No matches";
  const number = matches.index < 0 ? "–" : (skipped + matches.index + 1).toLocaleString("en");
  return `${number} of ${total.toLocaleString("en")}`;
}

export function SearchBox({ search }: { readonly search: Search }) {
  return (
    <div class="log-search" role="search">
      <Icon name={search.isBusy ? "spinner" : "search"} />
      <input
        type="search"
        aria-label="Search the log"
        placeholder="Search the log"
        maxLength={limits.logSearchCharactersMax}
        value={search.text}
        onInput={(event) => search.setText(event.currentTarget.value)}
        onKeyDown={({ key, shiftKey }) => {
          if (key === "Enter") search.step(shiftKey ? "previous" : "next");
        }}
      />
      {search.text !== "" && (
        <>
          <span class="muted number" role="status">
            {statusOf(search)}
          </span>
          {(["previous", "next"] as const).map((step) => (
            <button
              key={step}
              type="button"
              class={`button quiet icon log-${step}`}
              aria-label={step === "next" ? "Next match" : "Previous match"}
              disabled={search.matches?.found.total === 0}
              onClick={() => search.step(step)}
            >
              <Icon name="chevron" />
            </button>
          ))}
        </>
      )}
    </div>
  );
}
