import { endpoint } from "../../../client/api/endpoint.ts";
import { bytesText } from "../../../core/bytes.ts";
import { type DataFile, isDirectory } from "../../../core/data/manifest.ts";
import type { DataVersionView } from "../../../core/data/view.ts";
import { shownName } from "../../../core/file-name.ts";
import { referenceText } from "../../../core/spec/data-use.ts";
import { countText } from "../../../present/count.ts";
import { useQuery } from "../../api/use-query.ts";
import { useNumberParameter, useParameter, useParameterChange } from "../../app/parameters.ts";
import { verbatim } from "../../task-form/field.tsx";
import { Card } from "../../ui/page.tsx";
import { Loaded } from "../../ui/states.tsx";
import { download, DownloadButton } from "../task/download.tsx";

const pageFiles = 50;

export function DataFiles({ version }: { readonly version: DataVersionView }) {
  const name = referenceText(version);
  const [prefix] = useParameter("prefix");
  const [offset, setOffset] = useNumberParameter("offset", 0);
  const change = useParameterChange();
  // The files of a version never change.
  const query = useQuery(
    "GET /data/:name/files",
    { name, offset, limit: pageFiles, ...(prefix !== "" && { prefix }) },
    { everyMs: Infinity, keepsPrevious: true },
  );
  const filter = (
    <input
      {...verbatim}
      type="search"
      aria-label="Filter the files by the start of their path"
      placeholder="Path starts with"
      value={prefix}
      onInput={(event) => change({ prefix: event.currentTarget.value, offset: undefined })}
    />
  );
  return (
    <Card title="Files" actions={filter} isFlush>
      <Loaded query={query.error ? { ...query, data: undefined } : query}>
        {({ total, files }) => (
          <>
            <table class="table data-table" aria-label={`The files of ${name}`}>
              <tbody>
                {files.map((file) => (
                  <FileRow key={file.path} name={name} file={file} />
                ))}
              </tbody>
            </table>
            <Pager offset={offset} total={total} go={setOffset} />
          </>
        )}
      </Loaded>
    </Card>
  );
}

function FileRow({ name, file }: { readonly name: string; readonly file: DataFile }) {
  const shown = shownName(file.path);
  const target = endpoint("GET /data/:name/file", { name, path: file.path });
  const isFile = !isDirectory(file);
  return (
    <tr>
      <td class="data-path mono">{shown}</td>
      <td class="number muted">{isFile ? bytesText(file.sizeBytes) : "empty"}</td>
      <td class="data-action">
        {isFile && (
          <DownloadButton
            name={`Download ${shown}`}
            run={() => download(target, shown.slice(shown.lastIndexOf("/") + 1))}
          />
        )}
      </td>
    </tr>
  );
}

interface PagerProps {
  readonly offset: number;
  readonly total: number;
  readonly go: (offset: number) => void;
}

function Pager({ offset, total, go }: PagerProps) {
  const end = Math.min(offset + pageFiles, total);
  if (total === 0) return <p class="data-pager muted">No path starts with that.</p>;
  if (total <= pageFiles) return null;
  return (
    <div class="data-pager">
      <span class="muted" role="status">
        {countText(offset + 1)}–{countText(end)} of {countText(total)}
      </span>
      <button
        type="button"
        class="button"
        disabled={offset === 0}
        onClick={() => go(offset - pageFiles)}
      >
        Previous
      </button>
      <button type="button" class="button" disabled={end === total} onClick={() => go(end)}>
        Next
      </button>
    </div>
  );
}
