import type { ComponentChildren } from "preact";
import { useLocation } from "preact-iso";

import { connection } from "../api/events.ts";
import { token } from "../api/token.ts";
import { apiUrl, link } from "../api/urls.ts";
import logo from "../logo.svg";
import { Icon, type IconName } from "../ui/icon.tsx";
import { caller, can, isRestricted } from "./caller.ts";
import { signOut } from "./sign-out.tsx";
import { theme, toggleTheme } from "./theme.ts";

interface Section {
  readonly path: string;
  readonly label: string;
  readonly icon: IconName;
  readonly isClusterWide?: true;
}

const sections: readonly Section[] = [
  { path: "", label: "Overview", icon: "gauge", isClusterWide: true },
  { path: "tasks", label: "Tasks", icon: "list" },
  { path: "schedules", label: "Schedules", icon: "clock", isClusterWide: true },
  { path: "nodes", label: "Nodes", icon: "server", isClusterWide: true },
  { path: "pools", label: "Pools", icon: "layers", isClusterWide: true },
  { path: "data", label: "Data", icon: "database", isClusterWide: true },
  { path: "types", label: "Types", icon: "file" },
  { path: "manual", label: "Manual", icon: "book" },
];

export function Shell({ children }: { readonly children: ComponentChildren }) {
  return (
    <div class="shell">
      <button
        type="button"
        class="button skip-link"
        onClick={() => document.querySelector("main")?.focus()}
      >
        Skip to the content
      </button>
      <header class="sidebar">
        <a class="brand" href={link()}>
          <img src={logo} alt="" width="22" height="22" />
          Blanket
        </a>
        {can("submit") && (
          <a class="button primary" href={link("submit")}>
            <Icon name="plus" />
            New task
          </a>
        )}
        <Navigation />
        <Footer />
      </header>
      <main tabIndex={-1} data-place="page">
        {connection.value === "lost" && (
          <p class="offline" role="alert">
            <Icon name="alert" />
            Lost the connection to {caller.value?.node ?? "the node"}. This page is out of date
            until it reconnects.
          </p>
        )}
        {children}
      </main>
    </div>
  );
}

function Navigation() {
  const current = useLocation().path.slice(link().length).split("/")[0];
  return (
    <nav aria-label="Sections">
      {sections
        .filter(({ isClusterWide }) => !(isClusterWide && isRestricted()))
        .map(({ path, label, icon }) => (
          <a key={path} href={link(path)} aria-current={path === current ? "page" : undefined}>
            <Icon name={icon} />
            {label}
          </a>
        ))}
    </nav>
  );
}

function Footer() {
  const other = theme.value === "dark" ? "light" : "dark";
  const isLive = connection.value === "live";
  return (
    <div class="sidebar-footer">
      <span
        class="connection"
        data-tone={isLive ? "success" : "warning"}
        title={isLive ? "Connected to this node" : "Connecting"}
      >
        <span class="dot" />
        <span class="truncate">{caller.value?.node}</span>
      </span>
      <a class="button quiet icon" href={apiUrl("/docs")} title="REST API" aria-label="REST API">
        <Icon name="code" />
      </a>
      <button
        type="button"
        class="button quiet icon"
        onClick={toggleTheme}
        title={`Use the ${other} theme`}
        aria-label={`Use the ${other} theme`}
      >
        <Icon name={other === "dark" ? "moon" : "sun"} />
      </button>
      {token.value !== undefined && (
        <button
          type="button"
          class="button quiet icon"
          onClick={() => void signOut()}
          title={`Sign out ${caller.value?.name ?? ""}`}
          aria-label="Sign out"
        >
          <Icon name="exit" />
        </button>
      )}
    </div>
  );
}
