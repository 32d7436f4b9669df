import { useState } from "preact/hooks";

import { limits } from "../../../core/limits.ts";
import { messageOf } from "../../api/request.ts";
import { Problem } from "../../task-form/field.tsx";
import { Icon } from "../../ui/icon.tsx";
import type { Upload } from "./draft.ts";
import type { PartProps } from "./variables.tsx";

const bytes = new Intl.NumberFormat("en", {
  notation: "compact",
  style: "unit",
  unit: "byte",
  unitDisplay: "narrow",
});
const tooMany = `A task takes at most ${limits.uploadFilesMax} files from this page, so none were added. Send a larger directory with blanket submit -f.`;

/** Files that the token may not send stay visible, so that the user can remove them. */
export function Uploads(props: PartProps) {
  const { uploadPaths } = props.allowed;
  if (uploadPaths.length === 0 && props.draft.uploads.length === 0) return null;
  return (
    <>
      <Files {...props} />
      {!uploadPaths.includes(".") && (
        <small class="muted">
          With this token, the type accepts{" "}
          {uploadPaths.length > 0 ? `only ${uploadPaths.join(", ")}` : "no files"}.
        </small>
      )}
    </>
  );
}

function Files({ draft: { uploads }, problems, onChange }: PartProps) {
  const [isOver, setOver] = useState(false);
  const [problem, setProblem] = useState<string>();
  const [leftOut, setLeftOut] = useState("");

  function add(added: readonly Upload[], names = ""): void {
    const all = [
      ...uploads.filter(({ path }) => !added.some((each) => each.path === path)),
      ...added,
    ];
    const fits = all.filter((upload) => "content" in upload).length <= limits.uploadFilesMax;
    setProblem(fits ? undefined : tooMany);
    setLeftOut(fits ? names : "");
    if (fits) onChange({ uploads: all }, "files");
  }
  const fail = (error: unknown) => setProblem(messageOf(error));
  function onDrag(event: DragEvent): void {
    event.preventDefault();
    setOver(event.type === "dragover");
    if (event.type === "drop" && event.dataTransfer)
      dropped(event.dataTransfer).then((found) => add(found.uploads, found.leftOut), fail);
  }

  return (
    <div class="field">
      <label
        class="submit-drop"
        data-over={isOver}
        onDragOver={onDrag}
        onDragLeave={onDrag}
        onDrop={onDrag}
      >
        <Icon name="upload" />
        <span>
          Drop files or folders here, or <span class="submit-browse">browse</span>
        </span>
        <input
          type="file"
          class="visually-hidden"
          multiple
          onChange={({ currentTarget: input }) => {
            chosen(input).then(add, fail);
            input.value = "";
          }}
        />
      </label>
      <Rows uploads={uploads} onChange={onChange} />
      {leftOut !== "" && (
        <small class="muted" role="status">
          Left out {leftOut}. To send a path, add <code>!PATH</code> to the folder's .blanketignore.
        </small>
      )}
      <Problem text={problem ?? problems["files"]} />
    </div>
  );
}

function Rows({ uploads, onChange }: Omit<ExecutableProps, "upload">) {
  // A directory is stored as several parts with one path.
  const byPath = Map.groupBy(uploads, ({ path }) => path);
  return (
    <>
      {[...byPath].map(([path, parts]) => (
        <div key={path} class="submit-file">
          <Icon name={parts.some((part) => "unpack" in part) ? "folder" : "file"} />
          <span class="mono truncate grow">{path}</span>
          {parts.some((part) => "sha256" in part) && (
            <span class="tag wide-only">from the original</span>
          )}
          <Executable upload={parts[0]} uploads={uploads} onChange={onChange} />
          <small class="number">{sizeOf(parts)}</small>
          <button
            type="button"
            class="button quiet icon"
            aria-label={`Remove ${path}`}
            onClick={() =>
              onChange({ uploads: uploads.filter((each) => each.path !== path) }, "files")
            }
          >
            <Icon name="close" />
          </button>
        </div>
      ))}
    </>
  );
}

interface ExecutableProps extends Pick<PartProps, "onChange"> {
  readonly upload: Upload | undefined;
  readonly uploads: readonly Upload[];
}

function Executable({ upload, uploads, onChange }: ExecutableProps) {
  if (upload === undefined || !("content" in upload)) return null;
  const toggled = { ...upload, executable: !upload.executable };
  return (
    <label class="check">
      <input
        type="checkbox"
        aria-label={`${upload.path} is executable`}
        checked={upload.executable}
        onChange={() =>
          onChange({ uploads: uploads.with(uploads.indexOf(upload), toggled) }, "files")
        }
      />
      <small>executable</small>
    </label>
  );
}

function sizeOf(parts: readonly Upload[]): string {
  // The compact form of a billion is B.
  return bytes.format(parts.reduce((sum, part) => sum + part.sizeBytes, 0)).replace("BB", "GB");
}

/** A browser cannot read a file's mode, so its first bytes tell whether it is a script. */
async function uploadOf(path: string, content: File): Promise<Upload> {
  const executable = (await content.slice(0, 2).text()) === "#!";
  return { path, sizeBytes: content.size, content, executable };
}

function chosen({ files }: HTMLInputElement): Promise<readonly Upload[]> {
  return Promise.all([...(files ?? [])].map((file) => uploadOf(file.name, file)));
}

async function dropped({ items }: DataTransfer) {
  // The browser empties the list as soon as the event's handler returns.
  const roots = [...items].map((item) => [item.webkitGetAsEntry(), item.getAsFile()] as const);
  const uploads: Upload[] = [];
  const leftOut: string[] = [];
  async function add(path: string, file: File): Promise<void> {
    if (uploads.length > limits.uploadFilesMax) throw new Error(tooMany);
    uploads.push(await uploadOf(path, file));
  }
  for (const [entry, file] of roots) {
    if (entry?.isDirectory) {
      const { listFolder } = await import("./folder.ts");
      leftOut.push(await listFolder(entry as FileSystemDirectoryEntry, add));
    } else if (file) await add(file.name, file);
  }
  return { uploads, leftOut: leftOut.filter(Boolean).join("; ") };
}
