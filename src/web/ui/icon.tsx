/** Outlines on a 16 × 16 grid. */
const paths = {
  alert: "M8 2 14.5 13.5h-13ZM8 6.5v3M8 11.6v.1",
  book: "M3 12.5v-9A1.5 1.5 0 0 1 4.5 2H13v9H4.5a1.5 1.5 0 0 0 0 3H13",
  check: "m3.5 8.5 3 3 6-7",
  chevron: "m6 3.5 4.5 4.5L6 12.5",
  circle: "M8 3a5 5 0 1 0 0 10A5 5 0 0 0 8 3",
  clock: "M8 2a6 6 0 1 0 0 12A6 6 0 0 0 8 2M8 5v3l2 1.5",
  close: "m4 4 8 8M12 4l-8 8",
  code: "M5 4.5 1.5 8 5 11.5M11 4.5 14.5 8 11 11.5M9 3 7 13",
  copy: "M6 6h7.5v7.5H6ZM3.5 10h-1V2.5H10v1",
  database: "M3 4c0-2.4 10-2.4 10 0S3 6.4 3 4v8c0 2.4 10 2.4 10 0V4M3 8c0 2.4 10 2.4 10 0",
  download: "M8 2.5v8M4.5 7 8 10.5 11.5 7M3 13.5h10",
  edit: "m2.5 13.5.8-3.3L11 2.5 13.5 5l-7.7 7.7Z",
  exit: "M6.5 2.5h-4v11h4M6.5 8h7M11 5.5 13.5 8 11 10.5",
  file: "M3.5 2h6l3 3v9h-9ZM9 2v3.5h3.5",
  fit: "M2.5 6V2.5H6M10 2.5h3.5V6M13.5 10v3.5H10M6 13.5H2.5V10",
  flow: "M1.5 6h4v4h-4ZM10.5 2h4v4h-4ZM10.5 10h4v4h-4ZM5.5 8H8M10.5 4H8v8h2.5",
  folder: "M2 3.5h4.5L8 5.5h6V13H2Z",
  gauge: "M3.3 13a6.2 6.2 0 1 1 9.4 0M8 9.5 10.5 6",
  grid: "M2.5 2.5h4v4h-4ZM9.5 2.5h4v4h-4ZM2.5 9.5h4v4h-4ZM9.5 9.5h4v4h-4Z",
  hourglass: "M4 2.5h8M4 13.5h8M5 2.5C5 8 11 8 11 13.5M11 2.5C11 8 5 8 5 13.5",
  layers: "M8 2.5 14 5.5 8 8.5 2 5.5ZM2 8.2l6 3 6-3M2 10.9l6 3 6-3",
  list: "M6 4h7.5M6 8h7.5M6 12h7.5M2.5 4H3M2.5 8H3M2.5 12H3",
  minus: "M3 8h10",
  moon: "M13.5 9.5A6 6 0 0 1 6.5 2.5a5.8 5.8 0 1 0 7 7",
  pause: "M5.5 3.5v9M10.5 3.5v9",
  play: "M5 3v10l7.5-5Z",
  plus: "M8 3v10M3 8h10",
  retry: "M13 8a5 5 0 1 1-1.8-3.8L13 5.8M13 2.5v3.3H9.7",
  search: "M7 2.5a4.5 4.5 0 1 0 0 9 4.5 4.5 0 0 0 0-9M10.3 10.3l3.2 3.2",
  server: "M2.5 2.5h11v4.5h-11ZM2.5 9h11v4.5h-11ZM5 4.75h.1M5 11.25h.1",
  skip: "m3.5 4 4 4-4 4M9 4l4 4-4 4",
  spinner: "M13 8a5 5 0 1 1-5-5",
  stop: "M4 4h8v8H4Z",
  sun: "M8 5.2a2.8 2.8 0 1 0 0 5.6 2.8 2.8 0 0 0 0-5.6M8 1.5v1M8 13.5v1M1.5 8h1M13.5 8h1M3.4 3.4l.7.7M11.9 11.9l.7.7M3.4 12.6l.7-.7M11.9 4.1l.7-.7",
  trash: "M2.5 4.5h11M6 4.5v-2h4v2M4 4.5l.7 9h6.6l.7-9",
  upload: "M8 10.5v-8M4.5 6 8 2.5 11.5 6M3 13.5h10",
} as const;

export type IconName = keyof typeof paths;

/** Decorative: the text or label next to it carries the meaning. */
export function Icon({ name }: { readonly name: IconName }) {
  return (
    <svg class={`icon-${name} svg-icon`} viewBox="0 0 16 16" aria-hidden="true">
      <path d={paths[name]} />
    </svg>
  );
}
