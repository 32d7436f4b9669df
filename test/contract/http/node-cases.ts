import type { OperationCases } from "./case.ts";

export const nodeCases: Readonly<Record<string, OperationCases>> = {
  "GET /node/{id}": {
    right: ["/node/rabbit", 200],
    wrong: ["/node/otter", "NODE_UNKNOWN"],
    boundary: ["/node/node-1", 200],
  },
  "PUT /node/{id}/cordon": {
    right: ["/node/rabbit/cordon", 200],
    wrong: ["/node/otter/cordon", "NODE_UNKNOWN"],
    boundary: ["/node/rabbit/cordon", 200],
  },
  "PUT /node/{id}/drain": {
    right: ["/node/rabbit/drain", 200],
    wrong: ["/node/otter/drain", "NODE_UNKNOWN"],
    boundary: ["/node/rabbit/drain", 200],
  },
  "PUT /node/{id}/wake": {
    right: ["/node/rabbit/wake", 202],
    wrong: ["/node/otter/wake", "NODE_UNKNOWN"],
    boundary: ["/node/node-1/wake", 202],
  },
  "PUT /node/{id}/uncordon": {
    right: ["/node/rabbit/uncordon", 200],
    wrong: ["/node/otter/uncordon", "NODE_UNKNOWN"],
    boundary: ["/node/rabbit/uncordon", 200],
  },
  "GET /node/{id}/evacuation": {
    right: ["/node/rabbit/evacuation", "TRANSITION_ILLEGAL"],
    wrong: ["/node/otter/evacuation", "NODE_UNKNOWN"],
    boundary: ["/node/%00/evacuation", "NODE_UNKNOWN"],
  },
  "DELETE /node/{id}": {
    right: ["/node/badger", 200],
    wrong: ["/node/otter", "NODE_UNKNOWN"],
    // A node that is there has to be stopped first.
    boundary: ["/node/rabbit", "TRANSITION_ILLEGAL"],
    other: ["/node/%00", "NODE_UNKNOWN"],
  },
};
