"""Usage: mcp_session.py SERVER, where SERVER is an entry of `mcpServers` in JSON.

Calls a tool through the reference MCP client for each line [NAME, ARGUMENTS] of stdin, and prints
its content as a line.
"""

import asyncio
import json
import sys

from mcp import Client, StdioServerParameters


async def main():
    async with Client(StdioServerParameters(**json.loads(sys.argv[1]))) as client:
        while line := await asyncio.to_thread(sys.stdin.readline):
            result = await client.call_tool(*json.loads(line))
            print(result.content[0].model_dump_json(by_alias=True), flush=True)


asyncio.run(main())
