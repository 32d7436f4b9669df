/** Checks the links between the manual's pages, and turns the pages into what the web UI shows. */
import { posix } from "node:path";

import {
  type Chapter,
  type Content,
  isHeading,
  type Manual,
  type ManualPage,
  sectionsOf,
  type Tag,
  textOf,
} from "../../src/web/pages/manual/tree.ts";
import { type Document, findTags, isExternal, parseDocument, targetOf, urlOf } from "./markdown.ts";

/** All paths start from the checkout. */
export interface Sources {
  readonly documents: ReadonlyMap<string, Document>;
  readonly exists: (path: string) => boolean;
}

export const indexFile = "docs/README.md";
const decisionsFolder = "docs/decisions";

/** `target` is a path with an optional anchor. */
export function isBroken(target: string, { documents, exists }: Sources): boolean {
  const [file = "", anchor] = target.split("#");
  if (anchor === undefined) return !exists(file);
  return documents.get(file)?.anchors.includes(anchor) !== true;
}

export function brokenLinks(sources: Sources): readonly string[] {
  return [...sources.documents].flatMap(([file, { links }]) =>
    links.filter((link) => isBroken(link, sources)).map((link) => `${file} links to ${link}`),
  );
}

/** `addImage` ships an image with the UI, and returns its attributes. */
export function buildManual(
  sources: Sources,
  addImage: (file: string) => Tag["attributes"],
): Manual {
  const broken = brokenLinks(sources);
  if (broken.length > 0) {
    throw new Error(
      `the manual links to files or headings that do not exist; correct these links:\n${broken.join("\n")}`,
    );
  }
  const documents = new Map(sources.documents).set(decisionsFolder, listDecisions(sources));

  function resolve(file: string, content: Content): Content {
    if (typeof content === "string") return content;
    const tag = { ...content, children: content.children.map((child) => resolve(file, child)) };
    if (tag.name !== "a" && tag.name !== "img") return tag;
    const url = urlOf(tag);
    if (isExternal(url)) {
      // The UI's policy allows no image from another site, so that becomes a link too.
      const children = tag.name === "a" ? tag.children : [tag.attributes?.["alt"] ?? url];
      return {
        name: "a",
        attributes: { href: url, target: "_blank", rel: "noreferrer" },
        children,
      };
    }
    const [target = "", anchor] = targetOf(file, url).split("#");
    if (tag.name === "img")
      return { ...tag, attributes: { ...tag.attributes, ...addImage(target) } };
    if (!documents.has(target)) {
      return {
        name: "span",
        attributes: { title: `${target} in the repository` },
        children: tag.children,
      };
    }
    return { ...tag, attributes: { href: pathOf(target) + (anchor ? `#${anchor}` : "") } };
  }

  const pages = [...documents].map(([file, { body }]) =>
    pageOf(
      file,
      body.map((block) => resolve(file, block)),
    ),
  );
  const index = pages.find(({ path }) => path === pathOf(indexFile));
  return { chapters: chaptersOf(index?.body ?? []), pages };
}

function pathOf(file: string): string {
  if (file === indexFile) return "manual";
  const name = file.replaceAll(/^docs\/|\.md$/g, "").replaceAll("/", "-");
  return `manual/${name.toLowerCase()}`;
}

function pageOf(file: string, [title = "", ...body]: readonly Content[]): ManualPage {
  if (!isHeading(title)) throw new Error(`${file} has no title; start it with a \`#\` heading.`);
  return { path: pathOf(file), title: textOf(title).trim(), body };
}

/** The index links to this folder, whose files GitHub lists. */
function listDecisions({ documents }: Sources): Document {
  const items = [...documents]
    .filter(([file]) => posix.dirname(file) === decisionsFolder)
    .map(([file, { body }]) => `- [${pageOf(file, body).title}](${posix.relative("docs", file)})`);
  return parseDocument(decisionsFolder, ["# Design decisions", ...items].join("\n"));
}

/** Each row or list item of the index stands for the page of its first link. */
function chaptersOf(index: readonly Content[]): readonly Chapter[] {
  return sectionsOf(index).flatMap(({ heading, blocks }) => {
    const links = findTags(blocks, ["tr", "li"])
      .flatMap(({ children }) => findTags(children, ["a"]).slice(0, 1))
      .map((link) => ({ label: textOf(link), path: urlOf(link) }))
      .filter(({ path }) => !isExternal(path));
    return heading && links.length > 0 ? [{ title: textOf(heading).trim(), links }] : [];
  });
}
