import { signal } from "@preact/signals";
import {
  elementScroll,
  observeElementOffset,
  observeElementRect,
  Virtualizer,
} from "@tanstack/virtual-core";
import type { RefObject } from "preact";
import { useLayoutEffect, useState } from "preact/hooks";

const phone = matchMedia("(width < 760px)");
/** On a phone, a name wraps onto up to three lines. */
const currentLinePx = () => (phone.matches ? 60 : 40);

/** The height of a line. All have the same, so that a position follows from a line's number. */
export const linePx = signal(currentLinePx());
phone.addEventListener("change", () => (linePx.value = currentLinePx()));

/** Firefox ignores heights above 17.8 million pixels. */
export function linesMax(): number {
  return Math.floor(16_000_000 / linePx.value);
}
/** The virtualizer lays out all lines when their number changes, so that number moves in steps. */
const linesStep = 2_000;

export interface VirtualLines {
  /** The lines to render, both inclusive. */
  readonly from: number;
  readonly to: number;
  readonly isScrolled: boolean;
}

/** Tracks which of about `count` lines are in view. The range can reach beyond the last line. */
export function useVirtualLines(
  scroller: RefObject<HTMLElement | null>,
  count: number,
): VirtualLines {
  const [, setChanges] = useState(0);
  const options = {
    count: (Math.floor(count / linesStep) + 1) * linesStep,
    overscan: 8,
    getScrollElement: () => scroller.current,
    estimateSize: () => linePx.value,
    observeElementRect,
    observeElementOffset,
    scrollToFn: elementScroll,
    onChange: () => setChanges((changes) => changes + 1),
  };
  const [virtualizer] = useState(() => new Virtualizer<HTMLElement, Element>(options));
  virtualizer.setOptions(options);
  // oxlint-disable no-underscore-dangle -- the library's interface for framework adapters
  useLayoutEffect(() => virtualizer._didMount(), []);
  useLayoutEffect(() => virtualizer._willUpdate());
  // oxlint-enable no-underscore-dangle
  useLayoutEffect(() => virtualizer.measure(), [linePx.value]);
  const lines = virtualizer.getVirtualIndexes();
  return {
    from: lines[0] ?? 0,
    to: lines.at(-1) ?? 0,
    isScrolled: (virtualizer.scrollOffset ?? 0) > 0,
  };
}
