import { useLocation, useRoute } from "preact-iso";
import { useMemo, useRef } from "preact/hooks";

import manualUrl from "../../../../docs/README.md?manual";
import { link, uiRoot, withQuery } from "../../api/urls.ts";
import { Icon } from "../../ui/icon.tsx";
import { Page } from "../../ui/page.tsx";
import { Empty } from "../../ui/states.tsx";
import { useKeys } from "../../ui/use-keys.ts";
import { Article } from "./article.tsx";
import { createSearch, type Hit, type Marked } from "./search.ts";
import { isHeading, type Manual, type ManualPage as PageData, textOf } from "./tree.ts";
import { useAnchor } from "./use-anchor.ts";

import "./manual.css";

// If this fails, the router reports it as it does a missing script.
const response = await fetch(uiRoot + manualUrl);
if (!response.ok) throw new Error(`could not load the manual: HTTP ${response.status}`);
const manual = (await response.json()) as Manual;

/** The first query builds the index, so that a reader who only reads does not wait for it. */
let search: ReturnType<typeof createSearch> | undefined;

const trail = [{ label: "Manual", href: link("manual") }];

export function ManualPage() {
  const { params, query } = useRoute();
  const path = params["page"] === undefined ? "manual" : `manual/${params["page"]}`;
  const page = manual.pages.find((each) => each.path === path);
  const text = query["q"] ?? "";
  const hits = useMemo(
    () => (text.trim() === "" ? undefined : (search ??= createSearch(manual))(text)),
    [text],
  );
  useAnchor();
  return (
    <div class="manual" onKeyDown={moveFocus}>
      <div class="manual-side">
        <SearchBox text={text} first={hits?.[0]} />
        <Contents current={hits ? undefined : page} />
      </div>
      {hits ? <Results text={text} hits={hits} /> : <Reading key={path} page={page} />}
    </div>
  );
}

function Reading({ page }: { readonly page: PageData | undefined }) {
  if (page === undefined) {
    return (
      <Page title="Not found" trail={trail}>
        <Empty icon="search" title="The manual has no such page">
          <a href={link("manual")}>Go to the contents</a>
        </Empty>
      </Page>
    );
  }
  return (
    <Page title={page.title} trail={page.path === "manual" ? [] : trail}>
      <Article page={page} />
    </Page>
  );
}

function SearchBox({ text, first }: { readonly text: string; readonly first: Hit | undefined }) {
  const { route } = useLocation();
  const input = useRef<HTMLInputElement>(null);
  useKeys({ "/": () => input.current?.focus() });
  // A search adds one entry to the history, however many keys it takes.
  function type(q: string): void {
    route(withQuery(location.pathname, { q }), text !== "");
    document.querySelector("main")?.scrollTo(0, 0);
  }
  function onKeyDown({ key, isComposing }: KeyboardEvent): void {
    if (key !== "Enter" || isComposing || first === undefined) return;
    input.current?.blur();
    route(uiRoot + first.path);
  }
  return (
    <label class="manual-search">
      <Icon name="search" />
      <input
        ref={input}
        type="search"
        aria-label="Search the manual"
        aria-keyshortcuts="/"
        placeholder="Search the manual"
        autocapitalize="off"
        spellcheck={false}
        value={text}
        onInput={(event) => type(event.currentTarget.value)}
        onKeyDown={onKeyDown}
      />
    </label>
  );
}

/** The arrow keys move through the search box and the results. */
function moveFocus(event: KeyboardEvent): void {
  const step = { ArrowDown: 1, ArrowUp: -1 }[event.key];
  const stops = [...document.querySelectorAll<HTMLElement>(".manual-search input, .manual-hits a")];
  const at = stops.indexOf(event.target as HTMLElement);
  if (step === undefined || at < 0) return;
  event.preventDefault();
  stops[at + step]?.focus();
}

function Contents({ current }: { readonly current: PageData | undefined }) {
  const about = { title: "", links: [{ label: "About Blanket", path: "manual/readme" }] };
  const headings = current?.body.filter(isHeading).filter(({ name }) => name === "h2") ?? [];
  return (
    <nav class="manual-contents" aria-label="Manual">
      {[about, ...manual.chapters].map(({ title, links }) => (
        <div key={title}>
          {title !== "" && <p>{title}</p>}
          {links.map(({ label, path }) => (
            <div key={path}>
              <a
                href={uiRoot + path}
                aria-current={path === current?.path ? "page" : undefined}
                ref={path === current?.path ? reveal : null}
              >
                {label}
              </a>
              {path === current?.path &&
                headings.map((heading) => (
                  <a class="manual-section" href={`${uiRoot}${path}#${heading.attributes?.["id"]}`}>
                    {textOf(heading)}
                  </a>
                ))}
            </div>
          ))}
        </div>
      ))}
    </nav>
  );
}

function reveal(entry: HTMLElement | null): void {
  entry?.parentElement?.scrollIntoView({ block: "nearest" });
}

function Results({ text, hits }: { readonly text: string; readonly hits: readonly Hit[] }) {
  const status = hits.length === 0 ? `Nothing matches “${text}”` : `Best matches for “${text}”`;
  return (
    <Page title="Search" trail={trail} subtitle={<span role="status">{status}</span>}>
      {hits.length === 0 ? (
        <Empty icon="search" title="Try another word">
          <a href={link("manual")}>Go to the contents</a>
        </Empty>
      ) : (
        <ol class="manual-hits card flush" aria-label="Results">
          {hits.map(({ path, page, heading, snippet }) => (
            <li key={path}>
              <a href={uiRoot + path}>
                <strong>{marked(heading)}</strong>
                {path.includes("#") && <small>{page}</small>}
                <p>{marked(snippet)}</p>
              </a>
            </li>
          ))}
        </ol>
      )}
    </Page>
  );
}

function marked(pieces: Marked) {
  return pieces.map((piece, at) => (at % 2 === 1 ? <mark>{piece}</mark> : piece));
}
