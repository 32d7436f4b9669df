"""Wires that take their time: what comes in at one end leaves at the other after a delay.

    slow-wires.py MILLISECONDS END END [END END ...]

Each pair of network interfaces becomes a wire. Ends with its standard input.
"""

import heapq
import itertools
import select
import socket
import sys
import time

ANY_PROTOCOL = 3
PACKET_OUTGOING = 4
SO_RCVBUFFORCE = 33


def plug(interface):
    end = socket.socket(socket.AF_PACKET, socket.SOCK_RAW, socket.htons(ANY_PROTOCOL))
    # The default buffer drops most of a burst, which a test would take for loss.
    end.setsockopt(socket.SOL_SOCKET, SO_RCVBUFFORCE, 16 << 20)
    end.bind((interface, 0))
    return end


delay = float(sys.argv[1]) / 1000
ends = [plug(interface) for interface in sys.argv[2:]]
far_end = {ends[i]: ends[i ^ 1] for i in range(len(ends))}
under_way = []
order = itertools.count()

print("ready", flush=True)
while True:
    wait = max(0, under_way[0][0] - time.monotonic()) if under_way else None
    readable, _, _ = select.select([sys.stdin, *ends], [], [], wait)
    if sys.stdin in readable:
        break
    for end in readable:
        packet, (_, _, kind, _, _) = end.recvfrom(65535)
        if kind != PACKET_OUTGOING:
            due = time.monotonic() + delay
            heapq.heappush(under_way, (due, next(order), far_end[end], packet))
    while under_way and under_way[0][0] <= time.monotonic():
        _, _, end, packet = heapq.heappop(under_way)
        try:
            end.send(packet)
        except OSError:
            pass  # The other end is unplugged.
