import { useLayoutEffect, useRef } from "preact/hooks";

/** Calls the handler for a key, unless the user is typing or a dialog is open. */
export function useKeys(handlers: Readonly<Record<string, (() => void) | undefined>>): void {
  const latest = useRef(handlers);
  latest.current = handlers;
  useLayoutEffect(() => {
    function onKey(event: KeyboardEvent): void {
      const handler = latest.current[event.key];
      const isTyping = (event.target as Element).closest(
        "input:not([type=checkbox]), select, textarea, dialog",
      );
      if (!handler || isTyping || event.ctrlKey || event.metaKey || event.altKey) return;
      event.preventDefault();
      handler();
    }
    document.addEventListener("keydown", onKey);
    return () => document.removeEventListener("keydown", onKey);
  }, []);
}
