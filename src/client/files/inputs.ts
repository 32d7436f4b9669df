// Downloads the inputs of a task as they were sent.

import type { Unpacked } from "../../archive/unpack.ts";
import { BlanketError } from "../../core/errors.ts";
import { endpoint } from "../api/endpoint.ts";
import type { Http } from "../http.ts";

export interface InputRequests {
  /** The uploads of a task, a member or a group as they were sent, as a tar.gz. */
  inputsArchive(id: string): Promise<AsyncIterable<Uint8Array>>;
  /** Saves them in a new or empty directory. @throws DOWNLOAD_FAILED if any cannot be saved */
  downloadInputs(id: string, directory: string): Promise<Pick<Unpacked, "files" | "bytes">>;
}

export function inputRequests(http: Http): InputRequests {
  // The node is silent while it fetches the files from its peers.
  const inputsArchive = (id: string) =>
    http.open({ ...endpoint("GET /task/:id/inputs.tar.gz", { id }), timeoutMs: 0 });
  return {
    inputsArchive,
    async downloadInputs(id, directory) {
      const { saveDirectory, saveListed } = await import("./save-archive.ts");
      const save = () => saveDirectory(() => inputsArchive(id), directory);
      const { files, bytes, omissions } = (await saveListed(directory, save)).saved;
      const [first] = omissions?.named ?? [];
      if (first === undefined) return { files, bytes };
      const message = `${directory} lacks ${omissions?.count} of the inputs, such as ${first.path} (${first.reason}); save them as a tarball instead.`;
      throw new BlanketError("DOWNLOAD_FAILED", message, { place: directory });
    },
  };
}
