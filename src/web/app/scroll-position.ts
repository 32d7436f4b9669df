// Reads and restores the positions of the elements that scroll. Each has a name in `data-place`.
// A virtual list also sets `data-place-top` to the position that its row has moved to.

interface Position {
  readonly top: number;
  readonly left: number;
  /** The link of the first row in view. It finds the row after others above it came or went. */
  readonly row: { readonly href: string; readonly offsetPx: number } | undefined;
}

export type Positions = Readonly<Record<string, Position>>;

/** A page that has not loaded by now no longer moves by itself. */
const restoreMsMax = 20_000;

function scrollers(): readonly (readonly [name: string, element: HTMLElement])[] {
  const elements = [...document.querySelectorAll<HTMLElement>("[data-place]")];
  return elements.map((element) => [element.dataset["place"] ?? "", element]);
}

/** The links that identify a row, by their URL. One that several rows have identifies none. */
function rowLinks(scroller: HTMLElement): ReadonlyMap<string, HTMLAnchorElement> {
  const links = [...scroller.querySelectorAll<HTMLAnchorElement>(":is(tr, li, [role=row]) a")];
  const own = links.filter((each) => each.closest("[data-place]") === scroller);
  const unique = new Map<string, HTMLAnchorElement>();
  for (const [href, [only, second]] of Map.groupBy(own, (each) => each.href))
    if (only && !second && only.offsetParent !== null) unique.set(href, only);
  return unique;
}

function offsetIn(scroller: HTMLElement, element: HTMLElement): number {
  return element.getBoundingClientRect().top - scroller.getBoundingClientRect().top;
}

function firstRowInView(scroller: HTMLElement): Position["row"] {
  for (const [href, element] of rowLinks(scroller)) {
    const offsetPx = offsetIn(scroller, element);
    if (offsetPx >= 0 && offsetPx < scroller.clientHeight) return { href, offsetPx };
  }
  return undefined;
}

export function readPositions(): Positions {
  return Object.fromEntries(
    scrollers().map(([name, element]) => {
      const { scrollTop: top, scrollLeft: left } = element;
      // At the top, the user wants to see what is new there.
      return [name, { top, left, row: top > 0 ? firstRowInView(element) : undefined }];
    }),
  );
}

function wantedTop(scroller: HTMLElement, { top, row }: Position): number {
  const element = row && rowLinks(scroller).get(row.href);
  if (row && element) return scroller.scrollTop + offsetIn(scroller, element) - row.offsetPx;
  return Number(scroller.dataset["placeTop"] ?? top);
}

/**
 * Scrolls to the positions, and again whenever the page changes, because its parts load one by one.
 * It stops when the user takes over, and the result is then aborted.
 */
export function restorePositions(positions: Positions): AbortController {
  const restoring = new AbortController();
  const { signal } = restoring;
  const stop = (): void => restoring.abort();
  const applied = new WeakMap<HTMLElement, { readonly top: number; readonly height: number }>();

  /** The browser also scrolls, but only when the height of the content changes. */
  function hasUserScrolled(element: HTMLElement): boolean {
    const last = applied.get(element);
    return last?.height === element.scrollHeight && Math.abs(last.top - element.scrollTop) > 1;
  }

  function apply(): void {
    if (scrollers().some(([, element]) => hasUserScrolled(element))) stop();
    if (signal.aborted) return;
    for (const [name, element] of scrollers()) {
      const position = positions[name];
      if (position) element.scrollTo(position.left, wantedTop(element, position));
      applied.set(element, { top: element.scrollTop, height: element.scrollHeight });
    }
  }

  const observer = new MutationObserver(apply);
  observer.observe(document.body, {
    subtree: true,
    childList: true,
    attributeFilter: ["style", "data-place-top"],
  });
  const timer = setTimeout(stop, restoreMsMax);
  signal.addEventListener("abort", () => {
    observer.disconnect();
    clearTimeout(timer);
  });
  // Two entries can have the same content.
  requestAnimationFrame(apply);
  const options = { signal, capture: true };
  addEventListener("scroll", apply, options);
  for (const type of ["pointerdown", "click", "input"]) addEventListener(type, stop, options);
  // With Alt or Meta, an arrow key goes through the history.
  addEventListener("keydown", (event) => event.altKey || event.metaKey || stop(), options);
  return restoring;
}
