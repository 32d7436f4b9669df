import { parseBaseUrl } from "../../client/base-url.ts";
import type { Connection } from "../connect/connection.ts";
import { createPipeline, type GetJson } from "./pipeline.ts";

/** Asks a node over a bare socket; undefined where it takes more than that to reach it. */
export function callNode({ url, token }: Connection): GetJson | undefined {
  const base = new URL(parseBaseUrl(url));
  const isPlain = base.protocol === "http:" && base.username === "";
  if (!isPlain || /[^\x21-\x7e]/.test(token ?? "")) return undefined;
  const root = base.pathname.replace(/\/$/, "");
  const get = createPipeline({ url: base, token });
  return (path) => get(root + path);
}
