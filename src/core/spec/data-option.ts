// The rules for the option `data` that depend on the rest of a task.

import { tableOf } from "../driver/choice.ts";
import { BlanketError } from "../errors.ts";
import { assertUsesApart, type DataUse, dataUseText, referenceText } from "./data-use.ts";
import type { FileReference } from "./file-reference.ts";
import type { UserFields } from "./user-fields.ts";

type Upload = Pick<FileReference, "path" | "unpack" | "isTimes" | "isEnvironment">;

type Options = Pick<UserFields, "data" | "driver" | "cwd" | "here"> & {
  readonly files: readonly Upload[];
};

/** Blanket writes `inputs/` and files such as `blanket.stdout.log` into a task's directory. */
const reservedPattern = /^(?:inputs(?:\/|$)|blanket\.)/i;

/** @throws FIELD_INVALID */
export function assertDataFits({ data = [], driver, cwd, here, files }: Options): void {
  if (data.length === 0) return;
  assertUsesApart(data);
  if (![undefined, "container"].includes(tableOf(driver))) {
    const names = data.map(({ name }) => name).join(", ");
    throw refused(
      `the driver ${driver} runs its jobs outside the nodes, so they cannot read the data set ${names}; use the driver local or a container, or remove it with --data ''.`,
    );
  }
  // Such a task gets no links.
  if (cwd !== undefined || here) return;
  for (const use of data) assertPathFree(use, files);
}

/** The contents of an uploaded directory above the path are not known until it is unpacked. */
function assertPathFree(use: DataUse, files: readonly Upload[]): void {
  const advice = `choose another path, as in --data ${referenceText(use)}:data-${use.name}`;
  const subject = `the data set ${dataUseText(use)}`;
  if (reservedPattern.test(use.path))
    throw refused(
      `${subject} cannot be at ${use.path}, because Blanket uses that path; ${advice}.`,
    );
  const upload = files.find((file) => !file.isEnvironment && isInTheWay(file, use.path));
  if (upload === undefined) return;
  throw refused(
    `${subject} and the upload ${upload.path} need separate paths; leave out the upload, or ${advice}.`,
  );
}

function isInTheWay({ path, unpack, isTimes }: Upload, link: string): boolean {
  if (`${path}/`.startsWith(`${link}/`)) return true;
  return !unpack && !isTimes && link.startsWith(`${path}/`);
}

function refused(message: string): BlanketError {
  return new BlanketError("FIELD_INVALID", message, { field: "data" });
}
