export const schemaCases = {
  schema: {
    right: ["blanket schema type", 0],
    wrong: ["blanket schema frog", 2],
    boundary: ["blanket schema", 2],
  },
  "schema type": {
    right: ["blanket schema type | grep on_lost", 0],
    wrong: ["blanket schema type config", 2],
    boundary: ["BLANKET_URL=: blanket schema type", 0],
  },
  "schema config": {
    right: ["blanket schema config | grep log_bytes_max", 0],
    wrong: ["blanket schema config --slots 1", 2],
    boundary: ["echo [ >blanket.toml; blanket schema config", 0],
  },
} as const;
