/** Parses a page of the manual into a tree, with the anchors that GitHub gives its headings. */
import { posix } from "node:path";

import markdownIt, { type Token } from "markdown-it";

import { type Content, isHeading, type Tag, textOf } from "../../src/web/pages/manual/tree.ts";

export interface Document {
  readonly body: readonly Content[];
  readonly anchors: readonly string[];
  /** The targets of its links and images in the checkout, as `targetOf` returns them. */
  readonly links: readonly string[];
}

// The parser recognizes HTML only so that `leafOf` can drop comments. Other HTML becomes text.
const parser = markdownIt({ html: true });

export function parseDocument(file: string, markdown: string): Document {
  const anchors: string[] = [];
  const body = treeOf(parser.parse(markdown, {})).map((block) => {
    if (!isHeading(block)) return block;
    const id = anchorOf(textOf(block), anchors);
    anchors.push(id);
    return { ...block, attributes: { id } };
  });
  const links = findTags(body, ["a", "img"])
    .map(urlOf)
    .filter((url) => !isExternal(url))
    .map((url) => targetOf(file, url));
  return { body, anchors, links };
}

/** In the order of the page. */
export function findTags(contents: readonly Content[], names: readonly string[]): readonly Tag[] {
  return contents.flatMap((content) => {
    if (typeof content === "string") return [];
    return [
      ...(names.includes(content.name) ? [content] : []),
      ...findTags(content.children, names),
    ];
  });
}

export function urlOf({ attributes }: Tag): string {
  return attributes?.["href"] ?? attributes?.["src"] ?? "";
}

export function isExternal(url: string): boolean {
  return /^(?:https?|mailto):/.test(url);
}

/** The path from the checkout, with any anchor, to which a link in `file` leads. */
export function targetOf(file: string, url: string): string {
  const decoded = decodeURI(url);
  if (decoded.startsWith("#")) return file + decoded;
  return posix.join(posix.dirname(file), decoded).replace(/\/$/, "");
}

function anchorOf(heading: string, taken: readonly string[]): string {
  const slug = heading
    .trim()
    .toLowerCase()
    .replaceAll(/[^\p{L}\d _-]/gu, "")
    .replaceAll(" ", "-");
  let anchor = slug;
  for (let repeat = 1; taken.includes(anchor); repeat++) anchor = `${slug}-${repeat}`;
  return anchor;
}

/** The parser returns a flat list, in which tokens open and close the tags. */
function treeOf(tokens: readonly Token[]): readonly Content[] {
  const root: Content[] = [];
  const open = [root];
  // The paragraphs of a tight list are hidden.
  for (const token of tokens.filter(({ hidden }) => !hidden)) {
    const siblings = open.at(-1) ?? root;
    if (token.nesting === 1) {
      const children: Content[] = [];
      siblings.push({ name: token.tag, ...attributesOf(token), children });
      open.push(children);
    } else if (token.nesting === -1) open.pop();
    else siblings.push(...leafOf(token));
  }
  return root;
}

function attributesOf({ attrs }: Token): Pick<Tag, "attributes"> {
  if (attrs === null) return {};
  // The only style is a table cell's `text-align:SIDE`, and the UI's policy forbids inline styles.
  const pairs = attrs.map(([name, value]) =>
    name === "style"
      ? ["class", String(value).replace("text-align:", "align-")]
      : [name, `${value}`],
  );
  return { attributes: Object.fromEntries(pairs) as Readonly<Record<string, string>> };
}

function leafOf(token: Token): readonly Content[] {
  const { type, tag, content } = token;
  switch (type) {
    case "inline":
      return treeOf(token.children ?? []);
    case "softbreak":
      return [" "];
    case "hardbreak":
    case "hr":
      return [{ name: tag, children: [] }];
    case "code_inline":
      return [{ name: "code", children: [content] }];
    case "code_block":
    case "fence":
      return [{ name: "pre", children: [content.trimEnd()] }];
    case "image":
      return [
        { name: "img", attributes: { src: `${token.attrGet("src")}`, alt: content }, children: [] },
      ];
    case "html_block":
    case "html_inline": {
      const text = content.replaceAll(/<!--[^]*?-->/g, "").trim();
      if (text === "") return [];
      return [token.block ? { name: "p", children: [text] } : text];
    }
    default:
      return content === "" ? [] : [content];
  }
}
