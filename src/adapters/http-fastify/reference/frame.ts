import { createHash } from "node:crypto";

import { version } from "../../../core/version.ts";
import { html, type Html } from "./html.ts";
import { style } from "./style.ts";

const styleHash = createHash("sha256").update(style).digest("base64");
/** Inserted as one value, because the CSP hash covers all whitespace between the tags. */
const styleElement: Html = { markup: `<style>${style}</style>` };

/** The content security policy allows only the page's inline style. */
export const pageHeaders = {
  "content-type": "text/html; charset=utf-8",
  "content-security-policy": `default-src 'none'; style-src 'sha256-${styleHash}'; base-uri 'none'; form-action 'none'; frame-ancestors 'none'`,
  "referrer-policy": "no-referrer",
};

export function frame(title: string, nav: Html, main: Html): Html {
  return html`<!doctype html>
    <html lang="en">
      <head>
        <meta charset="utf-8" />
        <meta name="viewport" content="width=device-width" />
        <title>${title}</title>
        ${styleElement}
      </head>
      <body>
        <header>
          <div class="brand">${logo}<b>Blanket</b><span>${version}</span></div>
          <nav aria-label="Sections">${nav}</nav>
        </header>
        <main>${main}</main>
      </body>
    </html> `;
}

const logo = html`<svg viewBox="0 0 32 32" width="22" height="22" aria-hidden="true">
  <rect x="2" y="2" width="13" height="13" rx="4" fill="#5b5bd6" />
  <rect x="17" y="2" width="13" height="13" rx="4" fill="#f0a23c" />
  <rect x="2" y="17" width="13" height="13" rx="4" fill="#2fae8a" />
  <rect x="17" y="17" width="13" height="13" rx="4" fill="#5b5bd6" />
</svg>`;
