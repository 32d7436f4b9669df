import { isLogLoss, type Omissions } from "../../archive/omissions.ts";
import { refuseLosses } from "../../client/files/download.ts";
import { countText } from "../../present/count.ts";
import { harmless } from "../../present/harmless.ts";
import { say } from "../terminal/terminal.ts";

/** Names each omission on stderr. `source` says whose files these are. */
export function sayOmissions(source: string, omissions: Omissions | undefined): void {
  if (omissions === undefined) return;
  const { named, count } = omissions;
  for (const one of named)
    say(harmless(`${source}: ${isLogLoss(one) ? "" : "left out "}${one.path}: ${one.reason}`));
  if (count > named.length) say(`${source}: left out ${countText(count - named.length)} more`);
}

/** Names each omission on stderr. @throws DOWNLOAD_FAILED if any content is missing */
export function reportOmissions(source: string, omissions: Omissions | undefined): void {
  sayOmissions(source, omissions);
  refuseLosses(omissions);
}
