import { signal } from "@preact/signals";

import { ranFor, shortDuration } from "../../present/times.ts";

/** Unix milliseconds. A component that reads it is rendered again each second. */
export const now = signal(Date.now());
setInterval(() => document.hidden || (now.value = Date.now()), 1_000);

export const fullTime = new Intl.DateTimeFormat(undefined, {
  dateStyle: "medium",
  timeStyle: "long",
});

/** Such as "3m ago" or "in 2h", with the full time as a tooltip. `at` is in RFC 3339. */
export function RelativeTime({ at }: { readonly at: string }) {
  const time = Date.parse(at);
  const seconds = Math.trunc((time - now.value) / 1_000);
  const distance = shortDuration(Math.abs(seconds) * 1_000);
  return (
    <time dateTime={at} title={fullTime.format(time)}>
      {Math.abs(seconds) < 2 ? "just now" : seconds > 0 ? `in ${distance}` : `${distance} ago`}
    </time>
  );
}

/** How long something has been running, or ran. */
export function Elapsed({ of }: { readonly of: Parameters<typeof ranFor>[0] }) {
  if (of.startedAt === null) return <>–</>;
  return <>{ranFor(of, of.finishedAt === null ? now.value : 0)}</>;
}
