export const textType = "text/plain; charset=utf-8";

/** Types that are safe to show inline: none runs code, and `nosniff` prevents reinterpretation. */
const shownTypes: Readonly<Record<string, string>> = {
  txt: textType,
  log: textType,
  out: textType,
  err: textType,
  md: textType,
  toml: textType,
  yaml: textType,
  yml: textType,
  ini: textType,
  jsonl: textType,
  ndjson: textType,
  diff: textType,
  patch: textType,
  json: "application/json; charset=utf-8",
  png: "image/png",
  jpg: "image/jpeg",
  jpeg: "image/jpeg",
  gif: "image/gif",
  webp: "image/webp",
  avif: "image/avif",
  bmp: "image/bmp",
};

/**
 * Types sent as attachments, because the sandbox blocks viewers and players. HTML, SVG, XML,
 * scripts and styles are not listed, because a page could include and run them.
 */
const savedTypes: Readonly<Record<string, string>> = {
  csv: "text/csv; charset=utf-8",
  tsv: "text/tab-separated-values; charset=utf-8",
  pdf: "application/pdf",
  tif: "image/tiff",
  tiff: "image/tiff",
  mp3: "audio/mpeg",
  m4a: "audio/mp4",
  wav: "audio/wav",
  flac: "audio/flac",
  ogg: "audio/ogg",
  opus: "audio/ogg",
  mp4: "video/mp4",
  webm: "video/webm",
  mov: "video/quicktime",
  mkv: "video/matroska",
  zip: "application/zip",
  tar: "application/x-tar",
  gz: "application/gzip",
  tgz: "application/gzip",
  bz2: "application/x-bzip2",
  xz: "application/x-xz",
  zst: "application/zstd",
  parquet: "application/vnd.apache.parquet",
  docx: "application/vnd.openxmlformats-officedocument.wordprocessingml.document",
  xlsx: "application/vnd.openxmlformats-officedocument.spreadsheetml.sheet",
};

const types = new Map(Object.entries({ ...shownTypes, ...savedTypes }));

export function fileType(name: string): { readonly type: string; readonly isDownload: boolean } {
  const extension = name.slice(name.lastIndexOf(".") + 1).toLowerCase();
  const type = types.get(extension) ?? "application/octet-stream";
  return { type, isDownload: !Object.hasOwn(shownTypes, extension) };
}
