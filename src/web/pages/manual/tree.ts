/** The manual as data. `scripts/manual/` makes it from the Markdown files. */

export type Content = string | Tag;

export interface Tag {
  readonly name: string;
  /** The `href` of a link inside the manual, and an image's `src`, start from the UI's root. */
  readonly attributes?: Readonly<Record<string, string>>;
  readonly children: readonly Content[];
}

export interface ManualPage {
  /** From the UI's root, such as `manual/backup`. */
  readonly path: string;
  readonly title: string;
  readonly body: readonly Content[];
}

/** A heading of the index, with the pages that it lists. */
export interface Chapter {
  readonly title: string;
  readonly links: readonly { readonly label: string; readonly path: string }[];
}

export interface Manual {
  readonly chapters: readonly Chapter[];
  readonly pages: readonly ManualPage[];
}

export function isHeading(content: Content): content is Tag {
  return typeof content !== "string" && /^h\d$/.test(content.name);
}

const inlineNames = new Set(["a", "code", "em", "s", "span", "strong"]);

/** A space follows each block, so that the words of two table cells stay apart. */
export function textOf(content: Content): string {
  if (typeof content === "string") return content;
  const text = content.children.map(textOf).join("");
  return inlineNames.has(content.name) ? text : `${text.trim()} `;
}

/** Splits at the headings. The first section has what comes before them. */
export function sectionsOf(
  body: readonly Content[],
): readonly { readonly heading?: Tag; readonly blocks: readonly Content[] }[] {
  const sections: { heading?: Tag; blocks: Content[] }[] = [{ blocks: [] }];
  for (const block of body) {
    if (isHeading(block)) sections.push({ heading: block, blocks: [] });
    else sections.at(-1)?.blocks.push(block);
  }
  return sections;
}
