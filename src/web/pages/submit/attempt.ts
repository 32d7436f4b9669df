// A submission whose answer was lost is sent again with the same key, so that it makes one task.

import { sameData } from "../../../core/compare.ts";
import { automaticKeyOf } from "../../../core/spec/automatic-key.ts";
import { maskSecrets } from "../../../core/task-type/mask.ts";
import { bodyOf, type Submission } from "./submission.ts";
import { randomUuid } from "./uuid.ts";

export interface Attempt {
  readonly key: string;
  /** The submission without its hidden values and the content of its files. */
  readonly outline: string;
  /** Only the page that has made the attempt knows them. */
  readonly hidden?: unknown;
}

/** Has the key of `last` if the submission is the same, as far as that can be told. */
export function nextAttempt(last: Attempt | undefined, submission: Submission): Attempt {
  const outline = outlineOf(submission);
  const hidden = bodyOf(submission);
  const isSame = last?.outline === outline && sameData(last.hidden ?? hidden, hidden);
  return { key: isSame ? last.key : automaticKeyOf(randomUuid()), outline, hidden };
}

/** What storage may hold. */
export function storableAttempt({ key, outline }: Attempt): Attempt {
  return { key, outline };
}

function outlineOf(submission: Submission): string {
  const { environment, secrets = {}, options, uploads } = submission;
  const masked = options.map((option) =>
    option.name === "driverOptions"
      ? { ...option, value: maskSecrets(option.value as Record<string, string>) }
      : option,
  );
  const files = uploads.flatMap((upload) => {
    if (!("content" in upload)) return [];
    const { path, sizeBytes, executable, content } = upload;
    return JSON.stringify([path, sizeBytes, executable, (content as Partial<File>).lastModified]);
  });
  const body = bodyOf({ ...submission, environment: maskSecrets(environment), options: masked });
  return JSON.stringify([{ ...body, secrets: Object.keys(secrets) }, files.toSorted()]);
}
