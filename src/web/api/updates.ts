import { signal } from "@preact/signals";

/**
 * How this window learns of changes. A browser allows six HTTP/1.1 connections to a host across all
 * its windows, so only one window holds streams. Other visible windows poll; hidden ones are off.
 */
export const updates = signal<"stream" | "poll" | "off">("off");

const isHolder = () => updates.peek() === "stream";

/**
 * Keeps `updates` current until the returned function is called. The window that was shown or
 * focused last gets the streams. Web Locks would be simpler, but they need a secure context.
 */
export function shareStreams(): () => void {
  const windows = new BroadcastChannel("blanket streams");
  // oxlint-disable-next-line unicorn/require-post-message-target-origin -- a channel has none
  const tell = (message: number | "released"): void => windows.postMessage(message);
  let claimedAt = 0;

  function claim(): void {
    if (document.hidden) return release();
    if (isHolder()) return;
    // The fraction orders windows that claim in the same millisecond.
    claimedAt = Date.now() + Math.random();
    updates.value = "stream";
    tell(claimedAt);
  }
  function release(): void {
    if (isHolder()) tell("released");
    updates.value = "off";
  }
  function onMessage({ data }: MessageEvent<number | "released">): void {
    if (data === "released") return claim();
    if (!isHolder()) return;
    if (data >= claimedAt) updates.value = "poll";
    // The other window has not seen this claim, or the clock was set back.
    else tell(claimedAt);
  }

  const listening = new AbortController();
  windows.addEventListener("message", onMessage);
  document.addEventListener("visibilitychange", claim, { signal: listening.signal });
  window.addEventListener("focus", claim, { signal: listening.signal });
  claim();
  return () => {
    listening.abort();
    release();
    windows.close();
  };
}
