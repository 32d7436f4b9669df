const unknown = { id: "ffffffff-ffff-8fff-bfff-ffffffffffff" };
const tooMany = Array.from({ length: 1_001 }, () => unknown);

export const logCases = {
  "POST /results/logs": {
    right: ["/results/logs", 200, { tasks: [unknown], tail: 1 }],
    wrong: ["/results/logs", "QUERY_INVALID", { tasks: [unknown], text: "a\nb" }],
    boundary: ["/results/logs", "FIELD_INVALID", { tasks: tooMany }],
    combined: ["/results/logs", "QUERY_INVALID", { tasks: [], text: "frogs", tail: 1 }],
  },
  "POST /results/archives": {
    right: ["/results/archives", 200, { tasks: [unknown], changed: true }],
    wrong: ["/results/archives", "QUERY_INVALID", { tasks: [{ id: "ffffffff" }] }],
    boundary: ["/results/archives", 200, { tasks: [] }],
  },
  "GET /task/{id}/log": {
    right: ["/task/SUCCESS/log?follow=true", 200],
    wrong: ["/task/SUCCESS/log?stream=stdin", "QUERY_INVALID"],
    boundary: ["/task/WAITING/log", 200],
  },
  "GET /task/{id}/log/tail": {
    right: ["/task/SUCCESS/log/tail?n=1", 200],
    wrong: ["/task/SUCCESS/log/tail?n=-1", "QUERY_INVALID"],
    boundary: ["/task/SUCCESS/log/tail?n=0", 200],
  },
  "GET /task/{id}/log/raw": {
    right: ["/task/SUCCESS/log/raw?offset=8", 200],
    wrong: ["/task/SUCCESS/log/raw?stream=both", "QUERY_INVALID"],
    boundary: [`/task/SUCCESS/log/raw?offset=${Number.MAX_SAFE_INTEGER}`, 200],
  },
  "GET /task/{id}/log/bytes": {
    right: ["/task/SUCCESS/log/bytes?tail=1", 200],
    wrong: ["/task/SUCCESS/log/bytes?tail=-1", "QUERY_INVALID"],
    boundary: ["/task/WAITING/log/bytes?tail=0", 200],
  },
  "GET /task/{id}/log/search": {
    right: ["/task/SUCCESS/log/search?text=frogs", 200],
    wrong: ["/task/SUCCESS/log/search?text=a%0Ab", "QUERY_INVALID"],
    boundary: ["/task/WAITING/log/search?text=%20", 200],
  },
  "GET /task/{id}/log/find": {
    right: ["/task/SUCCESS/log/find?text=frogs&around=0-0", 200],
    wrong: ["/task/SUCCESS/log/find?text=frogs&around=end", "QUERY_INVALID"],
    boundary: ["/task/WAITING/log/find?text=%20", 200],
  },
  "GET /task/{id}/items": {
    right: ["/task/SUCCESS/items?logs=true", 200],
    wrong: ["/task/SUCCESS/items?logs=some", "QUERY_INVALID"],
    boundary: ["/task/WAITING/items", 200],
  },
  "GET /task/{id}/usage": {
    right: ["/task/SUCCESS/usage", 200],
    wrong: ["/task/ffffffff/usage", "TASK_UNKNOWN"],
    boundary: ["/task/WAITING/usage", 200],
  },
  "GET /task/{id}/log/losses": {
    right: ["/task/SUCCESS/log/losses", 200],
    wrong: ["/task/SUCCESS/log/losses?attempt=9", "FILE_UNKNOWN"],
    boundary: ["/task/WAITING/log/losses", 200],
  },
  "GET /task/{id}/log/order": {
    right: ["/task/SUCCESS/log/order", 200],
    wrong: ["/task/SUCCESS/log/order?attempt=9", "FILE_UNKNOWN"],
    boundary: ["/task/WAITING/log/order", 200],
  },
} as const;
