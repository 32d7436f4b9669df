import type { Route } from "../../../src/contract/rest/route.ts";

/** These have a body only because a URL is too short for their lists. */
const readingPosts = new Set(["POST /results/archives", "POST /results/logs"]);

export function isChange({ method, path, isWebSocket }: Route): boolean {
  return isWebSocket === true || (method !== "GET" && !readingPosts.has(`${method} ${path}`));
}
