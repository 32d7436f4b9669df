const clock = { hour: "2-digit", minute: "2-digit", hourCycle: "h23" } as const;

/** Such as "14:30", in the browser's zone. */
export function clockText(time: number): string {
  return new Date(time).toLocaleTimeString(undefined, clock);
}

const formats = new Map<string, Intl.DateTimeFormat>();

/** Creating a format takes far longer than using it, and a list shows hundreds of times. */
function formatFor(options: Intl.DateTimeFormatOptions): Intl.DateTimeFormat {
  const key = JSON.stringify(options);
  const format = formats.get(key) ?? new Intl.DateTimeFormat(undefined, options);
  formats.set(key, format);
  return format;
}

/** Such as "Mon, Jan 4, 02:30". Seconds and the year appear only if they matter. */
export function tickText(at: string, timeZone?: string): string {
  const date = new Date(at);
  const options = {
    ...clock,
    weekday: "short",
    month: "short",
    day: "numeric",
    second: date.getSeconds() === 0 ? undefined : "2-digit",
    year: date.getFullYear() === new Date().getFullYear() ? undefined : "numeric",
  } as const;
  try {
    return formatFor({ ...options, timeZone }).format(date);
  } catch {
    // The node may know a zone that the browser does not.
    return date.toLocaleString(undefined, { ...options, timeZoneName: "short" });
  }
}

export function localZone(): string {
  return new Intl.DateTimeFormat().resolvedOptions().timeZone;
}
