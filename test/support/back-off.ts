import { setTimeout as delay } from "node:timers/promises";

/** If an overloaded node has refused the request, waits like the real client and returns true. */
export async function backsOff(response: Response): Promise<boolean> {
  if (response.status !== 429) return false;
  const { details } = (await response.clone().json()) as { details?: { reason?: string } };
  return details?.reason === "OVERLOADED" && delay(1_000, true);
}
