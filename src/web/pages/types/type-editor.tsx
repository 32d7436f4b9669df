import { useLocation } from "preact-iso";
import { useLayoutEffect, useRef, useState } from "preact/hooks";

import { precondition } from "../../../client/api/endpoint.ts";
import { BlanketError } from "../../../core/errors.ts";
import type { AppliedType } from "../../../core/named/applied-type.ts";
import { isTypeName, typeNameAdvice } from "../../../core/spec/type-name.ts";
import type { TypeProblem } from "../../../core/task-type/task-type.ts";
import { api, messageOf } from "../../api/request.ts";
import { link } from "../../api/urls.ts";
import { useCheck } from "../../api/use-check.ts";
import { useLoader } from "../../api/use-query.ts";
import { can } from "../../app/caller.ts";
import { Action } from "../../ui/action.tsx";
import { DiscardButton, DraftNotice } from "../../ui/draft-notice.tsx";
import { type Draft, useDraft } from "../../ui/draft.ts";
import { toast } from "../../ui/overlays.tsx";
import { Card, Page } from "../../ui/page.tsx";
import { Empty, Loaded } from "../../ui/states.tsx";
import type { CodeEditor } from "./code-mirror.ts";
import { Code } from "./code.tsx";
import { maskedPlaces } from "./document.ts";
import { type TypeForm, typeShape } from "./draft-shape.ts";
import { loadOrigin, newOrigin, type Origin } from "./origin.ts";
import { typesTrail } from "./parts.tsx";
import { Review } from "./review.tsx";

/** Without a name, it makes a new type. */
export function TypeEditorPage({ name }: { readonly name: string | undefined }) {
  const { data, error, refresh } = useLoader(can("admin") ? name : undefined, (signal) =>
    loadOrigin(name ?? "", signal),
  );
  const trail =
    name === undefined ? typesTrail : [...typesTrail, { label: name, href: link("types", name) }];
  // The editor stays even if the type is removed meanwhile, because it may hold a draft.
  const query = {
    data: name === undefined ? newOrigin : data,
    error: data ? undefined : error,
    refresh,
  };
  return (
    <Page title={name === undefined ? "New task type" : `Edit ${name}`} trail={trail}>
      {can("admin") ? (
        <Loaded query={query}>{(origin) => <Editor fixedName={name} origin={origin} />}</Loaded>
      ) : (
        <Empty icon="alert" title="Your token cannot change task types">
          <p>That needs the admin scope.</p>
        </Empty>
      )}
    </Page>
  );
}

/** Checks a draft with a dry run, and applies it. */
function useApply(
  { name, text, keepsFiles }: TypeForm,
  revision: number | null,
  { stored }: Origin,
  isNew: boolean,
) {
  const uploads = keepsFiles ? (stored?.uploads ?? []) : [];
  // Without `uploads`, the node rejects `files_to_include` instead of storing it with no files.
  const body = { toml: text, ...(uploads.length > 0 && { uploads }) };
  const hasName = isTypeName(name);
  const params = { name: hasName ? name : "unnamed", dryRun: true };
  const check = useCheck(JSON.stringify([params, body]), (signal) =>
    api("PUT /task_type/:name", params, body, { signal }),
  );
  const isTaken =
    isNew &&
    hasName &&
    check.isCurrent &&
    check.data !== undefined &&
    check.data.result !== "created";
  const problems = [...problemsOf(check.error), ...maskedPlaces(text, stored?.toml)];
  const isReady = hasName && !isTaken && check.isCurrent && problems.length === 0;
  const apply = () =>
    api("PUT /task_type/:name", { name }, body, { headers: precondition(revision) });
  return { check, problems, isTaken, apply: isReady ? apply : undefined };
}

function problemsOf(error: Error | undefined): readonly TypeProblem[] {
  if (error === undefined) return [];
  const listed = error instanceof BlanketError ? error.details["problems"] : undefined;
  return Array.isArray(listed) ? (listed as TypeProblem[]) : [{ message: messageOf(error) }];
}

function Editor({
  fixedName,
  origin,
}: {
  readonly fixedName: string | undefined;
  readonly origin: Origin;
}) {
  const [isRemoved, setRemoved] = useState(false);
  const revision = isRemoved ? null : origin.revision;
  const current = { name: fixedName ?? "", text: origin.text, keepsFiles: true };
  const saved = useDraft(`types/${fixedName ?? ""}`, { shape: typeShape, current, revision });
  const { form: draft, change } = saved;
  const editor = useRef<CodeEditor>(undefined);
  const { check, problems, isTaken, apply } = useApply(
    draft,
    revision,
    origin,
    fixedName === undefined,
  );
  // The origin of a removed type stays as it was, so only the dry run shows the removal.
  useLayoutEffect(() => check.data && setRemoved(check.data.result === "created"), [check.data]);

  return (
    <>
      <FileNotice origin={origin} />
      {/* The list of problems asks for each hidden value that the draft has lost. */}
      <DraftNotice
        draft={{ ...saved, lost: [] }}
        conflict="The type was changed or removed since you started this draft. Applying the draft would undo that, so review the listed changes first."
      />
      <div class="types-split types-editor">
        <div class="stack">
          {fixedName === undefined && (
            <NameField name={draft.name} isTaken={isTaken} onName={(name) => change({ name })} />
          )}
          <Card
            title={`${draft.name || "NAME"}.toml`}
            isFlush
            actions={
              saved.changed.length > 0 && <small class="muted">Draft, kept in this tab</small>
            }
          >
            <Code
              label="TOML"
              text={draft.text}
              problems={check.isCurrent ? problems : undefined}
              onText={(text) => change({ text })}
              onReady={(ready) => (editor.current = ready)}
            />
          </Card>
        </div>
        <div class="stack">
          <Review
            check={check}
            problems={problems}
            onProblem={(problem) => editor.current?.goTo(problem)}
          />
          <Files
            origin={origin}
            isKept={draft.keepsFiles}
            onKept={(keepsFiles) => change({ keepsFiles })}
          />
          <Buttons apply={saved.conflicts.length > 0 ? undefined : apply} saved={saved} />
        </div>
      </div>
    </>
  );
}

interface ButtonsProps {
  /** Undefined while the draft cannot be applied. */
  readonly apply: (() => Promise<AppliedType>) | undefined;
  readonly saved: Draft<TypeForm>;
}

function Buttons({ apply, saved }: ButtonsProps) {
  const { route } = useLocation();
  async function run(): Promise<string | undefined> {
    if (apply === undefined) return undefined;
    const { name, result, warnings } = await apply();
    for (const warning of warnings) toast(messageOf(warning), "danger");
    saved.release();
    route(link("types", name));
    return result === "unchanged"
      ? `Nothing changed in ${name}.`
      : `Applied ${name} to the cluster.`;
  }

  return (
    <div class="row">
      <fieldset class="types-apply" disabled={apply === undefined}>
        <Action label="Apply to the cluster" look="primary" scope="admin" run={run} />
      </fieldset>
      {saved.changed.length > 0 && !saved.isRestored && saved.conflicts.length === 0 && (
        <DiscardButton draft={saved} />
      )}
    </div>
  );
}

function FileNotice({ origin }: { readonly origin: Origin }) {
  if (origin.file === undefined) return null;
  return (
    <p class="notice" data-tone="warning">
      This type comes from the file <code>{origin.file}</code>, which the editor cannot change. To
      store a changed version in the cluster, first delete that file, or give the type another name.
    </p>
  );
}

function NameField({
  name,
  isTaken,
  onName,
}: {
  readonly name: string;
  readonly isTaken: boolean;
  readonly onName: (name: string) => void;
}) {
  const [isTouched, setTouched] = useState(false);
  const isInvalid = !isTypeName(name) && (isTouched || name !== "");
  return (
    <div class="field">
      <label for="types-name">Name</label>
      <input
        id="types-name"
        placeholder="greet"
        autocomplete="off"
        autocapitalize="off"
        spellcheck={false}
        aria-invalid={isInvalid || isTaken}
        aria-describedby="types-name-hint"
        value={name}
        onInput={(event) => onName(event.currentTarget.value.trim())}
        onBlur={() => setTouched(true)}
      />
      <small id="types-name-hint" role="status">
        {isTaken ? (
          <p>
            The cluster already has this type. Choose another name, or{" "}
            <a href={link("types", name, "edit")}>edit {name}</a>.
          </p>
        ) : isInvalid ? (
          `The type needs a name: ${typeNameAdvice}.`
        ) : (
          `${name === "" ? "Required. " : ""}Tasks and schedules refer to the type by this name.`
        )}
      </small>
    </div>
  );
}

function Files({
  origin,
  isKept,
  onKept,
}: {
  readonly origin: Origin;
  readonly isKept: boolean;
  readonly onKept: (isKept: boolean) => void;
}) {
  const paths = (origin.stored?.uploads ?? []).map(({ path, unpack }) =>
    unpack ? `${path}/` : path,
  );
  if (paths.length === 0) return null;
  return (
    <Card title="Included files">
      <div class="stack">
        <code class="types-lines">{[...new Set(paths)].join("\n")}</code>
        <label class="check">
          <input type="checkbox" checked={isKept} onChange={() => onKept(!isKept)} />
          Keep these files
        </label>
        <small class="muted">
          Editing <code>files_to_include</code> here does not change them. Use{" "}
          <code>blanket apply</code> for that.
        </small>
      </div>
    </Card>
  );
}
