"""Usage: mcp_client.py BLANKET URL, with a JSON list of sessions on stdin.

Runs each session through the reference MCP client, and prints its tools and results.
"""

import asyncio
import json
import sys

from mcp import Client, StdioServerParameters


async def run(session):
    launcher, url = sys.argv[1:]
    args = ["mcp", "--url", url, *session["flags"]]
    server = StdioServerParameters(command=launcher, args=args)
    async with Client(server, mode=session.get("mode", "auto")) as client:
        listed = await client.list_tools()
        results = []
        for name, arguments in session["calls"]:
            result = await client.call_tool(name, arguments)
            results.append(("ERROR " if result.is_error else "") + result.content[0].text)
    tools = {tool.name: tool.input_schema for tool in listed.tools}
    return {"tools": tools, "results": results}


print(json.dumps([asyncio.run(run(session)) for session in json.load(sys.stdin)]))
