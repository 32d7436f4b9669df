import { useLayoutEffect } from "preact/hooks";

import { visit } from "../../app/place.ts";

/**
 * After a new navigation, scrolls to the URL's anchor. The browser does not, because the page loads
 * late.
 */
export function useAnchor(): void {
  const current = visit.value;
  useLayoutEffect(() => {
    // The router may render the new page after this effect.
    const frame = requestAnimationFrame(() => goToAnchor(current.place !== undefined));
    return () => cancelAnimationFrame(frame);
  }, [current]);
}

function goToAnchor(isReturn: boolean): void {
  const heading = [...document.querySelectorAll<HTMLElement>(".manual-article [id]")].find(
    ({ id }) => `#${encodeURI(id)}` === location.hash,
  );
  if (!isReturn) heading?.scrollIntoView();
  // The keyboard continues from the new place, unless the reader is typing a query.
  if (document.activeElement?.matches("input")) return;
  (heading ?? document.querySelector("main"))?.focus({ preventScroll: true });
}
