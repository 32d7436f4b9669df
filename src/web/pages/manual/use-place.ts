import { useLocation } from "preact-iso";
import { useLayoutEffect, useState } from "preact/hooks";

/**
 * After each navigation, scrolls to where the reader left this entry of the history, or else to the
 * URL's anchor. The browser does neither, because the page loads late and only `main` scrolls.
 */
export function usePlace(): void {
  const { url } = useLocation();
  // The router's URL misses some changes of the anchor, and a second click on the same link.
  const [visits, setVisits] = useState(0);

  useLayoutEffect(() => {
    const listening = new AbortController();
    const { signal } = listening;
    const visit = (): void => setVisits((count) => count + 1);
    // The router listens on the window, and prevents the default of a click that it follows.
    document.addEventListener("click", savePlace, { signal });
    addEventListener("click", (event) => event.defaultPrevented && visit(), { signal });
    addEventListener("popstate", visit, { signal });
    document.querySelector("main")?.addEventListener("scrollend", savePlace, { signal });
    return () => listening.abort();
  }, []);

  // The router scrolls to the top in an effect that runs after this one.
  useLayoutEffect(() => queueMicrotask(goToPlace), [url, visits]);
}

function savePlace(): void {
  history.replaceState({ scrollTop: document.querySelector("main")?.scrollTop }, "");
}

function goToPlace(): void {
  const main = document.querySelector("main");
  const saved = (history.state as { readonly scrollTop?: number } | null)?.scrollTop;
  const heading = [...document.querySelectorAll<HTMLElement>(".manual-article [id]")].find(
    ({ id }) => `#${encodeURI(id)}` === location.hash,
  );
  if (saved === undefined && heading) heading.scrollIntoView();
  else main?.scrollTo(0, saved ?? 0);
  // The keyboard continues from the new place, unless the reader is typing a query.
  if (!document.activeElement?.matches("input")) (heading ?? main)?.focus({ preventScroll: true });
}
