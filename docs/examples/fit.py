"""Usage: fit.py RATE. Fits y = slope * x to the data set points, by gradient descent."""

import os
import struct
import sys
import zlib

STEPS = 5
SIDE = 200


def chunk(kind, data):
    return struct.pack(">I", len(data)) + kind + data + struct.pack(">I", zlib.crc32(kind + data))


def plot(values, path):
    """Draws a bar chart, so that the example needs no library."""
    heights = [values[x * len(values) // SIDE] / max(values) * SIDE for x in range(SIDE)]
    rows = [bytes(0 if SIDE - y <= height else 255 for height in heights) for y in range(SIDE)]
    header = chunk(b"IHDR", struct.pack(">IIBBBBB", SIDE, SIDE, 8, 0, 0, 0, 0))
    pixels = chunk(b"IDAT", zlib.compress(b"".join(b"\0" + row for row in rows)))
    with open(path, "wb") as image:
        image.write(b"\x89PNG\r\n\x1a\n" + header + pixels + chunk(b"IEND", b""))


with open("points/points.csv") as lines:
    points = [[float(cell) for cell in line.split(",")] for line in lines]

rate = float(sys.argv[1])
slope = 0.0
losses = []
for _ in range(STEPS):
    slope -= rate * sum(2 * x * (slope * x - y) for x, y in points) / len(points)
    losses.append(sum((slope * x - y) ** 2 for x, y in points) / len(points))

plot(losses, "loss.png")
with open(os.environ["BLANKET_OUTPUT"], "a") as output:
    print(f"loss={losses[-1]:.6f}", file=output)
