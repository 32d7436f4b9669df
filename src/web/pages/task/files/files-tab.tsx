import { useLocation } from "preact-iso";
import { useState } from "preact/hooks";

import { type Endpoint, endpoint } from "../../../../client/api/endpoint.ts";
import { bytesText } from "../../../../core/bytes.ts";
import { BlanketError } from "../../../../core/errors.ts";
import { isFinal } from "../../../../core/task/state.ts";
import type { TaskView } from "../../../../core/task/task-view.ts";
import { link, withQuery } from "../../../api/urls.ts";
import { useLoader } from "../../../api/use-query.ts";
import { useNumberParameter } from "../../../app/parameters.ts";
import { Icon } from "../../../ui/icon.tsx";
import { Empty, Loaded } from "../../../ui/states.tsx";
import { AttemptChoice, NotStarted, useAttempt, useItem } from "../attempt.tsx";
import { download, DownloadButton, stemOf } from "../download.tsx";
import {
  type Entry,
  loadListing,
  loadPreview,
  nameOf,
  segmentOf,
  segmentsOf,
  textBytesMax,
} from "./content.ts";

import "./files.css";

const pageEntries = 300;

/** The URLs of the things in one directory. Paths are lists of URL segments. */
interface Places {
  readonly directory: readonly string[];
  page(directory: readonly string[], file?: string): string;
  rest(entry?: Entry): Endpoint;
}

export function FilesTab({ task }: { readonly task: TaskView }) {
  return task.attempt === 0 ? <NotStarted task={task} subject="files" /> : <Files task={task} />;
}

/** The stored outputs of a pack have a folder for each item. */
function OutputsNotice({ id }: { readonly id: string }) {
  const outputs = withQuery(link("tasks", id, "files"), { outputs: "true", dir: useItem() });
  return (
    <p class="notice" data-tone="warning">
      The directory is unavailable. <a href={outputs}>Show the stored outputs</a>
    </p>
  );
}

function Files({ task }: { readonly task: TaskView }) {
  const { query } = useLocation();
  const item = useItem();
  const attempt = useAttempt(task);
  const directory = segmentsOf(query["dir"] ?? "");
  const outputs = query["outputs"] === "true" || undefined;
  const places: Places = {
    directory,
    page: (path, file) =>
      withQuery(link("tasks", task.id, "files"), {
        item,
        attempt: query["attempt"],
        outputs: outputs && "true",
        dir: path.join("/"),
        file,
        // A file is shown beside the list, which must keep its rows.
        rows: file && query["rows"],
      }),
    rest(entry) {
      const path = [...directory, ...(entry ? [segmentOf(entry)] : [])].join("/");
      return endpoint("GET /results/:id/*", { id: task.id, "*": path, item, attempt, outputs });
    },
  };
  const listing = useLoader(places.rest().path, (signal) => loadListing(places.rest(), signal), {
    on: (event) => event.event === "task:ended" && event.id === task.id,
    // Stored outputs never change, and a listing reads all of them.
    everyMs: outputs ? Infinity : isFinal(task.state) ? 30_000 : 3_000,
  });
  const archive = endpoint("GET /task/:id/archive.tar.gz", { id: task.id, item, attempt, outputs });
  return (
    <section class="card flush" aria-label="Files">
      <div class="task-toolbar">
        <Path places={places} />
        <AttemptChoice task={task} />
        <DownloadButton
          name={outputs ? "Download outputs" : "Download all"}
          isLabelled
          run={() => download(archive, `${stemOf(task.id, item)}.tar.gz`)}
        />
      </div>
      {outputs && <p class="notice">These are only the declared outputs.</p>}
      {listing.error instanceof BlanketError && "hasOutputs" in listing.error.details && (
        <OutputsNotice id={task.id} />
      )}
      <Loaded query={listing}>
        {({ entries, isCut }) => {
          if (entries.length === 0) return <Empty icon="folder" title="This directory is empty" />;
          const named = query["file"];
          const file = entries.find((each) => each.kind === "file" && segmentOf(each) === named);
          return (
            <div class="files">
              <Listing key={places.rest().path} {...{ entries, isCut, places, file }} />
              {file ? (
                <FilePreview key={places.rest(file).path} target={places.rest(file)} file={file} />
              ) : (
                <div class={named ? "files-preview" : "files-preview wide-only"}>
                  <Empty icon="file" title={named ? "There is no such file" : "Select a file"}>
                    <p>Text and images are shown here.</p>
                  </Empty>
                </div>
              )}
            </div>
          );
        }}
      </Loaded>
    </section>
  );
}

function Path({ places: { directory, page } }: { readonly places: Places }) {
  return (
    <nav class="files-path" aria-label="Directory">
      {["Task directory", ...directory.map(nameOf)].map((name, depth) => (
        <a
          key={depth}
          class="truncate"
          href={page(directory.slice(0, depth))}
          aria-current={depth === directory.length ? "location" : undefined}
        >
          {name}
        </a>
      ))}
    </nav>
  );
}

function Listing(props: {
  readonly entries: readonly Entry[];
  readonly isCut: boolean;
  readonly places: Places;
  readonly file: Entry | undefined;
}) {
  const { entries, isCut, places, file } = props;
  const { directory, page } = places;
  const [shown, setShown] = useNumberParameter("rows", pageEntries);
  return (
    <div class="files-list" data-place="files">
      {entries.slice(0, shown).map((entry) => {
        const [segment, isFile] = [segmentOf(entry), entry.kind === "file"];
        return (
          <a
            key={segment}
            href={isFile ? page(directory, segment) : page([...directory, segment])}
            title={entry.name}
            aria-current={entry === file || undefined}
          >
            <Icon name={isFile ? "file" : "folder"} />
            <span class="truncate grow">{entry.name}</span>
            {isFile ? (
              <span class="muted number">{bytesText(entry.sizeBytes)}</span>
            ) : (
              <Icon name="chevron" />
            )}
          </a>
        );
      })}
      {shown < entries.length && (
        <button type="button" class="button quiet" onClick={() => setShown(shown + pageEntries)}>
          Show more ({entries.length - shown} left)
        </button>
      )}
      {isCut && (
        <p class="notice" data-tone="warning">
          Only {entries.length} entries are listed. “Download all” has the rest.
        </p>
      )}
    </div>
  );
}

function FilePreview({ target, file }: { readonly target: Endpoint; readonly file: Entry }) {
  const version = `${file.sizeBytes} ${file.modifiedAt}`;
  const preview = useLoader(version, (signal) => loadPreview(target, file, signal), {
    everyMs: Infinity,
    keepsPrevious: true,
  });
  const [brokenUrl, setBrokenUrl] = useState<string>();
  return (
    <div class="files-preview">
      <div class="files-heading">
        <h2 class="truncate">{file.name}</h2>
        <span class="muted number grow">
          {preview.data?.kind === "text" &&
            preview.data.isCut &&
            `first ${bytesText(textBytesMax)} of `}
          {bytesText(file.sizeBytes)}
        </span>
        <DownloadButton name={`Download ${file.name}`} run={() => download(target, file.name)} />
      </div>
      <Loaded query={preview}>
        {(shown) =>
          shown.kind === "text" ? (
            <pre role="region" aria-label="Content of the file" tabIndex={0}>
              {shown.text}
            </pre>
          ) : shown.kind === "image" && shown.url !== brokenUrl ? (
            <div class="files-image">
              <img src={shown.url} alt={file.name} onError={() => setBrokenUrl(shown.url)} />
            </div>
          ) : (
            <Empty icon="file" title="No preview">
              <p>{shown.kind === "none" ? shown.why : "The file is not a valid image."}</p>
            </Empty>
          )
        }
      </Loaded>
    </div>
  );
}
