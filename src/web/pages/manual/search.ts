import MiniSearch from "minisearch";

import { type Manual, type ManualPage, sectionsOf, textOf } from "./tree.ts";

interface Section {
  /** From the UI's root, with the anchor. */
  readonly id: string;
  readonly page: string;
  readonly heading: string;
  readonly text: string;
  readonly weight: number;
}

/** The pieces at odd positions match the query. */
export type Marked = readonly string[];

export interface Hit {
  readonly path: string;
  readonly page: string;
  readonly heading: Marked;
  readonly snippet: Marked;
}

/** The bonus for a phrase reads the whole section, so only the best sections compete for it. */
const candidatesMax = 100;
const hitsMax = 30;
const snippetChars = { before: 50, all: 220 };

/** A flag or a key, such as `max-parallel` or `on_lost`, is one word. */
const word = /[\p{L}\d]+(?:[-_][\p{L}\d]+)*/gu;

/** The words of a question that say nothing about its topic. */
const fillers = new Set(
  "a an and are can do does for how i in is it my of on the to what when where with".split(" "),
);

/** Indexes the manual by section, and returns the search, which lists the best hit first. */
export function createSearch(manual: Manual): (query: string) => readonly Hit[] {
  const sections = new Map(
    manual.pages
      .flatMap((page) => split(page, weightOf(page, manual)))
      .map((each) => [each.id, each]),
  );
  const index = new MiniSearch<Section>({
    fields: ["page", "heading", "text"],
    tokenize: (text) => text.match(word) ?? [],
    processTerm: termsOf,
    searchOptions: {
      tokenize: (term) => [term],
      processTerm: (term) => term,
      // "blanket" would match every metric and variable.
      prefix: (term) => term.length > 1 && term !== "blanket",
      // A long section often has the full answer, so its length counts for less than by default.
      bm25: { k: 1.2, b: 0.4, d: 0.5 },
      boost: { heading: 4, page: 2 },
      boostDocument: (id: string) => sections.get(id)?.weight ?? 1,
      weights: { prefix: 0.3, fuzzy: 0.3 },
    },
  });
  index.addAll([...sections.values()]);
  const isKnown = (term: string): boolean => index.search(term).length > 0;
  const fuzzy = (term: string): number => (isKnown(term) ? 0 : typosMax(term));

  /** A compound that the manual spells as separate words is searched as those. */
  function queryTermsOf(text: string): readonly string[] {
    const [whole = "", ...parts] = termsOf(text);
    return isKnown(whole) || parts.length === 0 || !parts.every(isKnown) ? [whole] : parts;
  }

  return (query) => {
    const words = query.toLowerCase().match(word) ?? [];
    const topical = words.filter((each) => !fillers.has(each));
    const queries = (topical.length > 0 ? topical : words).flatMap(queryTermsOf);
    // A section that lacks a word still counts, but each word that it has multiplies its score.
    const phrase = phraseOf(query);
    return index
      .search({ queries, fuzzy })
      .slice(0, candidatesMax)
      .flatMap(({ id, score, terms }) => {
        const section = sections.get(id as string);
        if (section === undefined) return [];
        const bonus = words.length > 1 ? phraseBonus(section, phrase) : 1;
        return [{ section, terms, score: score * bonus }];
      })
      .toSorted((a, b) => b.score - a.score)
      .slice(0, hitsMax)
      .map(({ section, terms }) => hitOf(section, new Set(terms)));
  };
}

/** Several words count for more if they stand together, and most if they are the heading. */
function phraseBonus({ heading, text }: Section, phrase: string): number {
  if (phraseOf(heading) === phrase) return 4;
  return phraseOf(`${heading} ${text}`).includes(phrase) ? 2 : 1;
}

function phraseOf(text: string): string {
  return ` ${(text.toLowerCase().match(word) ?? []).map(singular).join(" ")} `;
}

/** Guides come first, then the reference, and last the internals and unlisted pages. */
function weightOf({ path }: ManualPage, { chapters }: Manual): number {
  const chapter = chapters.find(({ links }) => links.some((link) => link.path === path))?.title;
  if (chapter === undefined || chapter === "Internals" || path === "manual/changelog") return 0.25;
  // The comparison's headings name tools such as cron and Slurm, which have guides of their own.
  return chapter === "Reference" || path === "manual/comparison" ? 0.5 : 1;
}

function split({ path, title, body }: ManualPage, weight: number): readonly Section[] {
  return sectionsOf(body).map((section) => {
    const id = section.heading ? `${path}#${section.heading.attributes?.["id"]}` : path;
    const heading = section.heading ? textOf(section.heading).trim() : title;
    const text = section.blocks.map(textOf).join("").replaceAll(/\s+/g, " ").trim();
    return { id, page: title, heading, text, weight };
  });
}

/** The whole word, then its parts. `max-parallel`, `max_parallel` and `maxParallel` are equal. */
function termsOf(text: string): string[] {
  const parts = text.toLowerCase().split(/[-_]/);
  return (parts.length > 1 ? [parts.join(""), ...parts] : parts).map(singular);
}

/** The result need not be a word, because the query is reduced in the same way. */
function singular(term: string): string {
  if (term.length <= 3 || !term.endsWith("s")) return term;
  return term.replace(/(?<=..)ies$/, "y").replace(/(?<=ss|x|sh)es$|(?<!s)s$/, "");
}

/** Two swapped letters count as two typos. */
function typosMax({ length }: string): number {
  if (length < 4) return 0;
  return length < 6 ? 1 : 2;
}

function hitOf({ id, page, heading, text }: Section, terms: ReadonlySet<string>): Hit {
  return {
    path: id,
    page,
    heading: mark(heading, terms),
    snippet: mark(excerpt(text, terms), terms),
  };
}

function matchesIn(text: string, terms: ReadonlySet<string>): readonly RegExpExecArray[] {
  return [...text.matchAll(word)].filter(([each]) => termsOf(each).some((term) => terms.has(term)));
}

/** The first passage that has the most different matches, cut between words. */
function excerpt(text: string, terms: ReadonlySet<string>): string {
  const matches = matchesIn(text, terms);
  const reach = snippetChars.all - 2 * snippetChars.before;
  let best = { at: 0, count: 0 };
  for (const { index: at } of matches) {
    const near = matches.filter(({ index }) => index >= at && index < at + reach);
    const count = new Set(near.map(([each]) => termsOf(each)[0])).size;
    if (count > best.count) best = { at, count };
  }
  const start = best.at < reach ? 0 : text.lastIndexOf(" ", best.at - snippetChars.before) + 1;
  const end = text.indexOf(" ", Math.max(start + snippetChars.all, best.at));
  return (start > 0 ? "… " : "") + (end < 0 ? text.slice(start) : `${text.slice(start, end)} …`);
}

function mark(text: string, terms: ReadonlySet<string>): Marked {
  const pieces: string[] = [];
  let end = 0;
  for (const { 0: match, index } of matchesIn(text, terms)) {
    pieces.push(text.slice(end, index), match);
    end = index + match.length;
  }
  return [...pieces, text.slice(end)];
}
