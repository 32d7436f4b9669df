/** Layers of `src/`: each folder with the folders and packages it may import, and nothing else. */
const layers = {
  // Only packages that compute, and use no platform API.
  core: { src: ["core"], packages: ["@exodus/bytes", "diff"] },
  contract: { src: ["core", "contract"], packages: ["typebox", "msgpackr"] },
  ports: { src: ["core", "ports"], packages: [] },
  engine: { src: ["core", "ports", "engine"], packages: [] },
  archive: { src: ["core", "archive"], packages: [], builtins: true },
  calendar: { src: ["core", "calendar"], packages: ["croner"] },
  config: { src: ["core", "contract", "config"], packages: ["smol-toml"], builtins: true },
  plugins: {
    src: ["core", "contract", "ports", "plugins"],
    packages: ["msgpackr"],
    builtins: true,
  },
  node: {
    src: [
      "core",
      "contract",
      "archive",
      "calendar",
      "config",
      "ports",
      "plugins",
      "engine",
      "adapters",
      "node",
    ],
    // Webhooks follow the same proxy variables as the CLI.
    files: ["client/proxy.ts"],
    packages: [],
    builtins: true,
  },
  keeper: { src: ["core", "contract", "keeper"], packages: ["koffi"], builtins: true },
  client: {
    src: ["core", "contract", "archive", "present", "client"],
    // A program finds the local node and the user's files as the CLI does.
    files: ["config/configured-url.ts", "config/places.ts"],
    packages: ["ws", "ignore", "eventsource-parser"],
    builtins: true,
  },
  present: { src: ["core", "present"], packages: [] },
  web: {
    src: ["core", "present", "client", "web"],
    packages: [
      "preact",
      "preact-iso",
      "@preact/signals",
      "uplot",
      "anser",
      "minisearch",
      "@dagrejs/dagre",
      "@tanstack/virtual-core",
      "@codemirror/.+",
      "@lezer/highlight",
    ],
  },
  cli: {
    src: [
      "core",
      "contract",
      "archive",
      "calendar",
      "config",
      "client",
      "present",
      "plugins",
      "cli",
    ],
    packages: ["@modelcontextprotocol/server", "@oclif/core", "string-width", "uqr"],
    builtins: true,
  },
};

const adapters = {
  "cipher-node": [],
  "clock-system": [],
  "courier-nodemailer": ["nodemailer"],
  "driver-batch": ["execa"],
  "driver-container": ["execa"],
  "driver-plugin": [],
  "files-disk": ["koffi"],
  "gpus-nvidia": [],
  "http-fastify": ["fastify", "@fastify/.+", "koffi", "typebox", "ws"],
  "identity-libp2p": ["@libp2p/.+"],
  "log-pino": ["pino"],
  "metrics-prometheus": ["@prometheus-io/client"],
  "network-libp2p": ["libp2p", "@libp2p/.+", "@multiformats/multiaddr"],
  "power-linux": [],
  "random-system": [],
  "runner-keeper": [],
  "sockets-proc": [],
  "store-level": ["level", "abstract-level", "msgpackr"],
  "types-toml": [],
};

/**
 * Modules of `src/core/`, lowest first. A module may import only itself and earlier ones. "." is
 * the files at the top of the folder.
 */
const coreModules = [
  "limits",
  ".",
  "older-data",
  "input",
  "access",
  "driver",
  "resources",
  "gpu",
  "hours",
  "plugin",
  "stop",
  "spec",
  "register",
  "record",
  "allocation",
  "membership",
  "health",
  "store",
  "task-type",
  "hook",
  "task",
  "log",
  "output",
  "events",
  "pool",
  "rights",
  "data",
  "schedule",
  "group",
  "pack",
  "cleanup",
  "named",
  "notify",
  "stats",
  "placement",
  "job-script",
  "gang",
  "stream",
  "peer",
  "reconcile",
  "backup",
];

/** Modules of `src/engine/`, lowest first. A module may import only itself and earlier ones. */
const engineModules = [
  "base",
  "drivers",
  "replica",
  "membership",
  "consensus",
  "events",
  "access",
  "hooks",
  "hours",
  "rotation",
  "files",
  "data-trees",
  "logs",
  "execution",
  "health",
  "query",
  "dispatch",
  "retention",
  "replication",
  "copies",
  "submission",
  "tasks",
  "streams",
  "groups",
  "named",
  "data-sets",
  "schedules",
  "pools",
  "items",
  "notifications",
  "stats",
  "recovery",
  "evacuation",
  "allocations",
  "power",
  "backup",
  "peer-api",
  "api",
];

const npm = (names) => (names.length === 0 ? "^$" : `(^|/)node_modules/(${names.join("|")})(/|$)`);

const layerRules = Object.entries(layers).flatMap(([folder, allowed]) => [
  {
    name: `${folder}-imports-only-its-layers`,
    severity: "error",
    from: { path: `^src/${folder}/`, pathNot: "^src/cli/commands/(node|config|web)\\.ts$" },
    to: {
      path: "^src/",
      pathNot: [
        `^src/(${allowed.src.join("|")})/`,
        ...(allowed.files ?? []).map((file) => `^src/${file}$`),
      ],
    },
  },
  {
    name: `${folder}-imports-only-its-packages`,
    severity: "error",
    from: { path: `^src/${folder}/` },
    to: {
      dependencyTypesNot: ["local", ...(allowed.builtins ? ["core"] : [])],
      pathNot: [npm(allowed.packages)],
    },
  },
]);

const adapterRules = Object.entries(adapters).flatMap(([folder, packages]) => [
  {
    name: `${folder}-imports-only-its-layers`,
    severity: "error",
    from: { path: `^src/adapters/${folder}/` },
    to: {
      path: "^src/",
      pathNot: `^src/(core|contract|ports|archive|config|plugins|present|adapters/${folder})/`,
    },
  },
  {
    name: `${folder}-imports-only-its-library`,
    severity: "error",
    from: { path: `^src/adapters/${folder}/` },
    to: { dependencyTypesNot: ["local", "core"], pathNot: [npm(packages)] },
  },
]);

const corePath = (name) => (name === "." ? "^src/core/[^/]+$" : `^src/core/${name}/`);

const coreRules = coreModules.map((name, index) => ({
  name: `core-${name === "." ? "top" : name}-imports-only-earlier-modules`,
  severity: "error",
  from: { path: corePath(name) },
  to: { path: "^src/core/", pathNot: coreModules.slice(0, index + 1).map(corePath) },
}));

// The files at the top of `src/engine/` wire the modules together, so no module may import them.
const engineRules = engineModules.map((folder, index) => ({
  name: `engine-${folder}-imports-only-earlier-modules`,
  severity: "error",
  from: { path: `^src/engine/${folder}/` },
  to: {
    path: "^src/engine/",
    pathNot: `^src/engine/(${engineModules.slice(0, index + 1).join("|")})/`,
  },
}));

export default {
  forbidden: [
    ...layerRules,
    ...adapterRules,
    ...coreRules,
    ...engineRules,
    {
      name: "core-module-without-a-row",
      severity: "error",
      from: { path: "^src/" },
      to: { path: "^src/core/", pathNot: coreModules.map(corePath) },
    },
    {
      name: "engine-module-without-a-row",
      severity: "error",
      from: { path: "^src/" },
      to: { path: "^src/engine/[^/]+/", pathNot: `^src/engine/(${engineModules.join("|")})/` },
    },
    {
      name: "adapter-without-a-row",
      severity: "error",
      from: {
        path: "^src/adapters/",
        pathNot: `^src/adapters/(${Object.keys(adapters).join("|")})/`,
      },
      to: {},
    },
    {
      name: "only-three-commands-reach-node",
      severity: "error",
      from: { path: "^src/", pathNot: "^src/(node/|cli/commands/(node|config|web)\\.ts$)" },
      to: { path: "^src/node/" },
    },
    {
      name: "commands-reach-node-late",
      severity: "error",
      from: { path: "^src/cli/" },
      to: { path: "^src/node/", dynamic: false },
    },
    {
      // The rest of the client uses Node.js.
      name: "web-imports-only-the-portable-files-of-client",
      severity: "error",
      from: { path: "^src/web/" },
      to: {
        path: "^src/client/",
        pathNot: "^src/client/(event-reader|api/endpoint|uploads/(patterns|selection))\\.ts$",
      },
    },
    {
      // Schemas would slow the start of the CLI, and grow the web UI's bundle.
      name: "client-imports-only-types-from-contract",
      severity: "error",
      from: { path: "^src/client/" },
      to: { path: "^src/contract/", dependencyTypesNot: ["type-only"] },
    },
    { name: "no-cycles", severity: "error", from: {}, to: { circular: true } },
    { name: "resolvable", severity: "error", from: {}, to: { couldNotResolve: true } },
  ],
  options: {
    doNotFollow: { path: "node_modules" },
    // swc keeps type-only imports by itself; options that ask for the compiler's API, which
    // TypeScript 7 does not have yet, would only add a warning.
    parser: "swc",
    enhancedResolveOptions: {
      exportsFields: ["exports"],
      conditionNames: ["import", "node", "default", "types"],
    },
  },
};
