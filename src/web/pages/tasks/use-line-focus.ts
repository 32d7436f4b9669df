import type { RefObject } from "preact";
import { useLayoutEffect, useRef } from "preact/hooks";

import { linePx } from "./use-virtual-lines.ts";

/**
 * Returns a function that scrolls to a line and focuses its link, so that Enter opens it and a
 * screen reader reads it. The line may first have to load.
 */
export function useLineFocus(scroller: RefObject<HTMLElement | null>): (line: number) => void {
  const wanted = useRef<number | undefined>(undefined);
  function focus(): void {
    if (wanted.current === undefined) return;
    const anchor = scroller.current?.querySelector<HTMLElement>(
      `[data-line="${wanted.current}"] a`,
    );
    anchor?.focus({ preventScroll: true });
    if (anchor) wanted.current = undefined;
  }
  useLayoutEffect(focus);
  return (line) => {
    const element = scroller.current;
    if (!element) return;
    wanted.current = line;
    // The header covers up to one more line.
    const lowest = (line + 2) * linePx.value - element.clientHeight;
    element.scrollTop = Math.min(line * linePx.value, Math.max(element.scrollTop, lowest));
    focus();
  };
}
