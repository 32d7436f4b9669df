import { render } from "preact";

import { followOtherTabs } from "./api/token.ts";
import { App } from "./app/app.tsx";
import { takeLinkCode } from "./app/link-sign-in.tsx";
import { keepPlaces } from "./app/place.ts";

import "./styles/tokens.css";
import "./styles/base.css";
import "./styles/shell.css";
import "./styles/controls.css";
import "./styles/content.css";

// With the locale `C` or `en_US@posix`, a browser reports a language that `Intl` rejects. Libraries
// such as uPlot pass it on while they load. `Intl`'s own default is always valid.
try {
  Intl.getCanonicalLocales(navigator.language);
} catch {
  const { locale } = new Intl.NumberFormat().resolvedOptions();
  Object.defineProperty(navigator, "language", { value: locale });
}

followOtherTabs();
takeLinkCode();
keepPlaces();
// A link that is pasted into an open tab does not load the page again.
addEventListener("hashchange", takeLinkCode);

const root = document.querySelector("#app");
if (root !== null) render(<App />, root);
