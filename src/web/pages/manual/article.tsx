import { type ComponentChild, h } from "preact";

import { uiRoot } from "../../api/urls.ts";
import { CopyButton } from "../../ui/copy.tsx";
import { type Content, isHeading, type ManualPage, type Tag, textOf } from "./tree.ts";

export function Article({ page }: { readonly page: ManualPage }) {
  function render(content: Content): ComponentChild {
    if (typeof content === "string") return content;
    const { name, attributes = {} } = content;
    if (name === "pre") return <CodeBlock tag={content} />;
    const children = content.children.map(render);
    if (name === "a" && attributes["target"] === undefined) {
      return <a href={uiRoot + attributes["href"]}>{children}</a>;
    }
    if (name === "table") {
      return (
        <div class="manual-table" tabIndex={0}>
          <table>{children}</table>
        </div>
      );
    }
    if (isHeading(content)) {
      const self = <a href={`${uiRoot}${page.path}#${attributes["id"]}`}>{children}</a>;
      return h(name, { ...attributes, tabIndex: -1 }, self);
    }
    return h(name, attributes, ...children);
  }
  return <article class="manual-article">{page.body.map(render)}</article>;
}

function CodeBlock({ tag }: { readonly tag: Tag }) {
  const text = tag.children.map(textOf).join("");
  return (
    <div class="manual-code">
      <pre tabIndex={0}>{text}</pre>
      <CopyButton text={text} />
    </div>
  );
}
