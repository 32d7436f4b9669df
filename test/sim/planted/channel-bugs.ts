import type { Bugs } from "./bug.ts";

/** Flaws in sending notifications. */
export const channelBugs: Bugs = {
  "every-message-probes": {
    what: "a failure does not hold back the channel's other messages (F119)",
    story: "failing-receiver",
    changes: [
      {
        file: "src/core/notify/pause.ts",
        text: "newAt: isRepeat ? now + retryAfterMs : endsAt,",
        fault: "newAt: now,",
      },
    ],
  },
};
