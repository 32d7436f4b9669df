import type { ComponentChildren, RefObject } from "preact";
import { useLayoutEffect, useMemo, useRef, useState } from "preact/hooks";

import { firstPassing } from "../../../../core/sorted-list.ts";
import { type Span, spansOf } from "./ansi.ts";
import { indexOfKey, type Line } from "./buffer.ts";
import { rowsOf } from "./wrap.ts";

/** The line height in log.css. */
const rowPx = 20;
const paddingPx = 14;
const overscanPx = 400;

/** Where the user has scrolled to. */
export interface Scroll {
  readonly isUp: boolean;
  readonly isNearStart: boolean;
  readonly isAtEnd: boolean;
}

interface LogLinesProps {
  readonly lines: readonly Line[];
  /** A new one starts at the first line. */
  readonly generation: number;
  readonly isFollowing: boolean;
  readonly isWrapped: boolean;
  readonly pattern: RegExp | undefined;
  /** The line to highlight. Each new `visit` scrolls to it. */
  readonly target: { readonly key: number; readonly visit: object } | undefined;
  /** Must render this component again. */
  readonly onScroll: (scroll: Scroll) => void;
}

/**
 * Draws only the lines in view. The font is monospaced, so heights are computed and not measured.
 * The drawn lines are in normal flow, so that a wrong estimate never makes them overlap.
 */
export function LogLines(props: LogLinesProps) {
  const { lines, isFollowing, isWrapped, pattern, target } = props;
  const box = useRef<HTMLDivElement>(null);
  const { first, last, abovePx, belowPx, onScroll } = useScrolling(box, props);
  return (
    <div
      ref={box}
      class={isWrapped ? "log-lines wrapped" : "log-lines"}
      role="region"
      aria-label="Log output"
      tabIndex={0}
      onScroll={onScroll}
      // A smooth scroll starts with steps too small to tell from following.
      onWheel={({ deltaY, currentTarget }) => {
        if (deltaY < 0 && isFollowing && currentTarget.scrollTop > 0)
          props.onScroll({ isUp: true, isAtEnd: false, isNearStart: false });
      }}
    >
      <div
        class="log-sheet"
        style={{
          paddingTop: `${abovePx}px`,
          paddingBottom: `${belowPx}px`,
        }}
      >
        {lines.slice(first, last).map((line) => (
          <LogLine
            key={line.key}
            line={line}
            pattern={pattern}
            isTarget={line.key === target?.key}
          />
        ))}
      </div>
    </div>
  );
}

/** Keeps the position as a line, so that it survives loading, dropping and wrapping. */
function useScrolling(box: RefObject<HTMLElement | null>, props: LogLinesProps) {
  const { lines, generation, isWrapped, target } = props;
  const size = useSize(box);
  const columns = isWrapped ? size.columns : Infinity;
  const tops = useMemo(() => topsOf(lines, columns), [lines, columns]);
  const topOf = (index: number): number => tops[Math.min(index, lines.length)] ?? 0;
  const indexAt = (px: number): number =>
    firstPassing(0, lines.length, (each) => topOf(each + 1) > px);
  const place = useRef({ key: -Infinity, offsetPx: 0, scrollPx: 0, visit: {}, generation }).current;

  if (generation !== place.generation) Object.assign(place, { key: -Infinity, offsetPx: 0 });
  const isNewTarget = target !== undefined && target.visit !== place.visit;
  if (isNewTarget) Object.assign(place, { key: target.key, offsetPx: -size.heightPx / 2 });
  Object.assign(place, { visit: target?.visit ?? place.visit, generation });

  // The user may have scrolled without its event having arrived yet.
  const movedPx = box.current === null || isNewTarget ? 0 : box.current.scrollTop - place.scrollPx;
  const hasLeftEnd = props.isFollowing && movedPx < 0 && !isAtEnd(box.current);
  const isFollowing = props.isFollowing && !hasLeftEnd;
  const endPx = Math.max(0, topOf(lines.length) - size.heightPx);
  const placePx = topOf(indexOfKey(lines, place.key)) + place.offsetPx + movedPx;
  const wantedPx = isFollowing ? endPx : Math.max(0, placePx);

  function remember(scrollPx: number): void {
    const index = indexAt(scrollPx);
    const key = lines[index]?.key ?? -Infinity;
    Object.assign(place, { key, offsetPx: scrollPx - topOf(index), scrollPx });
  }

  function report(isUp: boolean): void {
    const isNearStart = place.scrollPx < 2 * size.heightPx;
    props.onScroll({
      isUp: isUp && !isAtEnd(box.current),
      isAtEnd: isAtEnd(box.current),
      isNearStart,
    });
  }

  useLayoutEffect(() => {
    const element = box.current;
    if (element === null) return;
    if (isFollowing) element.scrollTop = element.scrollHeight;
    else if (Math.abs(wantedPx - element.scrollTop) >= 1) element.scrollTop = wantedPx;
    if (isNewTarget)
      element.querySelector("[aria-current] mark")?.scrollIntoView({ block: "nearest" });
    remember(element.scrollTop);
    if (movedPx !== 0) report(movedPx < 0);
  });

  const first = indexAt(Math.min(wantedPx, endPx) - overscanPx);
  const last = indexAt(wantedPx + size.heightPx + overscanPx) + 1;
  return {
    first,
    last,
    abovePx: topOf(first),
    belowPx: topOf(lines.length) - topOf(last),
    onScroll(): void {
      const [before, now] = [place.scrollPx, box.current?.scrollTop ?? 0];
      if (now === before) return;
      remember(now);
      report(now < before);
    },
  };
}

function isAtEnd(element: HTMLElement | null): boolean {
  return element === null || element.scrollHeight - element.scrollTop - element.clientHeight < 4;
}

/** The top of each line, and then the total height. */
function topsOf(lines: readonly Line[], columns: number): Uint32Array {
  const tops = new Uint32Array(lines.length + 1);
  let top = 0;
  lines.forEach((line, index) => {
    top += rowPx * rowsOf(line, columns);
    tops[index + 1] = top;
  });
  return tops;
}

function useSize(box: RefObject<HTMLElement | null>) {
  const [size, setSize] = useState({ columns: 120, heightPx: 800 });
  useLayoutEffect(() => {
    const element = box.current;
    const ruler = document.createElement("canvas").getContext("2d");
    if (element === null || ruler === null) return undefined;
    const { fontSize, fontFamily } = getComputedStyle(element);
    ruler.font = `${fontSize} ${fontFamily}`;
    const observer = new ResizeObserver(() => {
      const columns = (element.clientWidth - 2 * paddingPx) / ruler.measureText("0").width;
      setSize({ columns: Math.max(1, Math.floor(columns)), heightPx: element.clientHeight });
    });
    observer.observe(element);
    return () => observer.disconnect();
  }, []);
  return size;
}

function LogLine(props: {
  readonly line: Line;
  readonly pattern: RegExp | undefined;
  readonly isTarget: boolean;
}) {
  const { line, pattern, isTarget } = props;
  const content = useMemo(() => spansOf(line, pattern).map(drawSpan), [line.styled, pattern]);
  return (
    <div class="log-line" data-source={line.source} aria-current={isTarget || undefined}>
      {content}
    </div>
  );
}

function drawSpan(span: Span): ComponentChildren {
  const { text, foreground, background, decorations, isMatch } = span;
  if (isMatch) return <mark>{text}</mark>;
  const names = [...decorations, ...(foreground ? ["fg"] : []), ...(background ? ["bg"] : [])];
  if (names.length === 0) return text;
  return (
    <span
      class={names.map((name) => `log-${name}`).join(" ")}
      style={{
        "--fg": foreground && `rgb(${foreground})`,
        "--bg": background && `rgb(${background})`,
      }}
    >
      {text}
    </span>
  );
}
