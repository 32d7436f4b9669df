import { useEffect, useMemo, useRef, useState } from "preact/hooks";

import { bytesText } from "../../../../core/bytes.ts";
import { messageOf } from "../../../api/request.ts";
import { Icon } from "../../../ui/icon.tsx";
import { toast } from "../../../ui/overlays.tsx";
import type { Line } from "./buffer.ts";
import type { LogFeed, LogView } from "./feed.ts";

export type Search = ReturnType<typeof useSearch>;

/** Finds the loaded lines that contain a string, in any case. */
export function useSearch(feed: LogFeed, { lines, generation }: LogView) {
  const [text, setText] = useState("");
  const [target, setTarget] = useState<{ readonly key: number }>();
  const [isScanning, setScanning] = useState(false);
  const scan = useRef({ isStopped: true });
  const pattern = useMemo(() => patternOf(text), [text]);
  const keys = useMemo(() => matchingKeys(lines, pattern), [lines, pattern]);
  const stopScan = (): void => void (scan.current.isStopped = true);
  useEffect(() => stopScan, [feed, text]);
  useEffect(() => setTarget(undefined), [feed, generation]);

  function show(key: number | undefined): void {
    if (key !== undefined) feed.setFollowing(false);
    setTarget(key === undefined ? undefined : { key });
  }

  /** Loads earlier output until it has a match, or the log starts. */
  async function scanEarlier(): Promise<void> {
    const current = (scan.current = { isStopped: false });
    const firstKey = lines[0]?.key ?? 0;
    feed.setFollowing(false);
    setScanning(true);
    try {
      while (!current.isStopped && (await feed.loadEarlier())) {
        const found = matchingKeys(feed.view().lines, pattern).findLast((key) => key < firstKey);
        if (found !== undefined) return show(found);
        if (!feed.view().hasEarlier) toast("Searched to the start of the log: no earlier match.");
      }
    } catch (error) {
      toast(messageOf(error), "danger");
    } finally {
      setScanning(false);
    }
  }

  return {
    text,
    pattern,
    keys,
    target,
    isScanning,
    scanEarlier,
    stopScan,
    type(next: string): void {
      setText(next);
      show(matchingKeys(lines, patternOf(next)).at(-1));
    },
    next: () => show(keys.find((key) => key > (target?.key ?? Infinity)) ?? keys[0]),
    previous: () => show(keys.findLast((key) => key < (target?.key ?? Infinity)) ?? keys.at(-1)),
  };
}

function patternOf(text: string): RegExp | undefined {
  return text === "" ? undefined : new RegExp(text.replaceAll(/[$()*+.?[\\\]^{|}]/g, "\\$&"), "gi");
}

function matchingKeys(lines: readonly Line[], pattern: RegExp | undefined): readonly number[] {
  if (pattern === undefined) return [];
  return lines.filter(({ text }) => text.search(pattern) >= 0).map(({ key }) => key);
}

export function SearchBox({ search }: { readonly search: Search }) {
  const { text, keys, target } = search;
  const number = keys.indexOf(target?.key ?? Number.NaN) + 1;
  return (
    <div class="log-search" role="search">
      <Icon name="search" />
      <input
        type="search"
        aria-label="Search the log"
        placeholder="Search the log"
        value={text}
        onInput={(event) => search.type(event.currentTarget.value)}
        onKeyDown={({ key, shiftKey }) => {
          if (key === "Enter") (shiftKey ? search.previous : search.next)();
        }}
      />
      {text !== "" && (
        <>
          <span class="muted number" role="status">
            {keys.length === 0 ? "No matches" : `${number || "–"} of ${keys.length}`}
          </span>
          {(["previous", "next"] as const).map((step) => (
            <button
              key={step}
              type="button"
              class={`button quiet icon log-${step}`}
              aria-label={step === "next" ? "Next match" : "Previous match"}
              disabled={keys.length === 0}
              onClick={search[step]}
            >
              <Icon name="chevron" />
            </button>
          ))}
        </>
      )}
    </div>
  );
}

/** Shown while a search covers only a part of the log. */
export function SearchScope(props: { readonly search: Search; readonly view: LogView }) {
  const { search, view } = props;
  return (
    <div class="log-bar">
      <span>The search covers only the {bytesText(view.sizeBytes)} that are loaded.</span>
      {search.isScanning ? (
        <button type="button" onClick={search.stopScan}>
          <Icon name="spinner" />
          Stop searching
        </button>
      ) : (
        view.hasEarlier && (
          <button type="button" onClick={() => void search.scanEarlier()}>
            Search earlier output
          </button>
        )
      )}
    </div>
  );
}
