"""Finds the cluster by the rules of docs/connecting.md#which-settings-apply."""

import json
import os
import re
import tomllib
from contextlib import suppress
from dataclasses import dataclass, field
from ipaddress import ip_address, ip_network
from pathlib import Path
from urllib.parse import SplitResult, urlsplit
from urllib.request import getproxies_environment

from ._errors import BlanketError, Json

DEFAULT_PORT = 8773
# ssh may put the user and the host into a shell command, such as its ProxyCommand.
SSH_ADDRESS = r"(?a)ssh://(\w([\w.-]|%40)*@)?(\w[\w.-]*|\[[\da-f:]+\])(:\d+)?(/[1-9]\d{0,4})?"


@dataclass(frozen=True)
class Settings:
    addresses: list[SplitResult]
    token: str | None = field(repr=False)
    ca_file: str | None
    ca_text: str | None


def resolve(url: str | None, token: str | None, ca: str | None, context: str | None) -> Settings:
    # The token in the variables is meant for the address in them.
    variables = {} if context and os.getenv("BLANKET_URL") else dict(os.environ)
    url = url or variables.get("BLANKET_URL")
    stored = _context(context) if context or not (url or os.getenv("BLANKET_TASK_ID")) else {}
    known = [_address(one) for one in stored.get("urls", [])]
    addresses = parse_addresses(url) if url else known or [_address(_configured_url())]
    for address in addresses:
        if known and shown(address) not in map(shown, known):
            message = f"{shown(address)} is not an address of the context {context}"
            raise BlanketError(f"{message}; leave out one of the two.", "COMMAND_INVALID")
    token = (token or variables.get("BLANKET_TOKEN") or stored.get("token") or "").strip()
    if not re.fullmatch("[!-~]*", token):
        raise BlanketError("the token has invalid characters; copy it again.", "COMMAND_INVALID")
    ca = ca or variables.get("BLANKET_CA") or None
    return Settings(addresses, token or None, ca, None if ca else stored.get("ca"))


def submitter_token(address: SplitResult) -> str | None:
    """Inside a task, the credential with its submitter's rights, if this is the task's node."""
    is_own_node = shown(address) == os.getenv("BLANKET_SUBMITTER_URL")
    return os.getenv("BLANKET_SUBMITTER_TOKEN") if is_own_node else None


def parse_addresses(text: str) -> list[SplitResult]:
    # A comma before an @ is part of a password, unless a scheme begins another address first.
    parts = [part.strip() for part in re.split(r",(?!(?:(?!://).)*@)", text) if part.strip()]
    return list(dict.fromkeys(map(_address, parts or [""])))


def shown(address: SplitResult) -> str:
    """The address without its credentials."""
    if address.scheme == "ssh":
        return address.geturl()
    return address._replace(netloc=address.netloc.rpartition("@")[2].lower()).geturl()


def _address(text: str) -> SplitResult:
    try:
        url = urlsplit((text if "://" in text else f"http://{text}").rstrip("/"))
        is_plain = url.scheme in ("http", "https") and not re.search(r"[\s?#]", text)
        is_valid = (is_plain and "@" not in url.path) or re.fullmatch(SSH_ADDRESS, url.geturl())
        if is_valid and url.hostname and url.port != 0:
            return url
    except ValueError:
        pass
    masked = re.sub(r"(?s).*@", "***@", text)
    raise BlanketError(
        f"{masked!r} is not a valid node address; use http://HOST:PORT or ssh://USER@HOST.",
        "COMMAND_INVALID",
    )


def proxy_for(address: SplitResult) -> SplitResult | None:
    """See docs/security.md#forward-proxies."""
    proxies, host = getproxies_environment(), address.hostname or ""
    if address.scheme == "ssh" or address.scheme not in proxies:
        return None
    port = address.port or (443 if address.scheme == "https" else 80)
    for entry in re.split(r"[,\s]+", f"localhost,127.0.0.0/8,::1,{proxies.get('no', '')}".lower()):
        name = entry.removesuffix(f":{port}").lstrip("*.").strip("[]")
        if entry == "*" or (name and f".{host}".endswith(f".{name}")):
            return None
        with suppress(ValueError):
            if ip_address(host) in ip_network(name, strict=False):
                return None
    proxy = _address(proxies[address.scheme])
    if proxy.scheme != "http":
        raise BlanketError(f"the proxy {shown(proxy)} must use http://.", "COMMAND_INVALID")
    return proxy if proxy.port else proxy._replace(netloc=f"{proxy.netloc}:80")


def read_text(path: Path, code: str) -> str:
    """UTF-8, or UTF-16 with a byte order mark. Follows `core/decode-text.ts`."""
    content = path.read_bytes()
    is_wide = content[:2] in (b"\xff\xfe", b"\xfe\xff")
    text = content.decode("utf-16" if is_wide else "utf-8-sig", "surrogateescape")
    if "\0" in text:
        raise BlanketError(
            f"{path} has NUL bytes, and may be UTF-32, or UTF-16 without a byte order mark: "
            "save it as UTF-8.",
            code,
        )
    return text


def _user_directory() -> Path:
    base = os.getenv("XDG_CONFIG_HOME", "")
    return Path(base if os.path.isabs(base) else os.path.expanduser("~/.config"), "blanket")


def _context(name: str | None) -> Json:
    name = name or os.getenv("BLANKET_CONTEXT")
    if name == "local":
        return {}
    path = Path(os.getenv("BLANKET_CONTEXTS_FILE") or _user_directory() / "contexts.json")
    try:
        text = read_text(path, "CONFIG_INVALID").strip() if path.exists() else ""
        file: Json = json.loads(text) if text else {"version": 1}
        if file.get("version") != 1:
            raise ValueError("its version is not 1")
        name = name or file.get("current") or "local"
        if name == "local":
            return {}
        context: Json | None = file.get("contexts", {}).get(name)
        if context is None:
            raise BlanketError(f"{path} has no context {name}; log in first.", "COMMAND_INVALID")
        texts = context.get("urls", []) + [context.get("token", ""), context.get("ca", "")]
        if not context.get("urls") or not all(isinstance(one, str) for one in texts):
            raise ValueError(f"the context {name} is invalid")
        return context
    except (OSError, ValueError, TypeError, AttributeError) as error:
        message = f"cannot read the contexts in {path} ({error}); repair or delete the file."
        raise BlanketError(message, "CONFIG_INVALID") from error


def _configured_url() -> str:
    """The address of a node that was started on this machine without flags."""
    config, is_trusted = _node_config()
    named = os.getenv("BLANKET_HTTP")
    host, _, port = str(named or config.get("http", 0)).rpartition(":")
    if port == "0":
        return f"http://127.0.0.1:{DEFAULT_PORT}"
    host = {"": "127.0.0.1", "0.0.0.0": "127.0.0.1", "[::]": "[::1]"}.get(host, host)
    is_loopback = re.fullmatch(r"(localhost|127(\.\d+){3}|\[::1\]):\d+", f"{host}:{port}")
    if not (named or is_trusted or is_loopback):
        raise BlanketError(
            "./blanket.toml sets `http` to an address that may be remote; "
            "set BLANKET_CONFIG=blanket.toml to use it.",
            "CONFIG_INVALID",
        )
    has_tls = os.getenv("BLANKET_TLS_CERT") or config.get("tls_cert")
    return f"{'https' if has_tls else 'http'}://{host}:{port}"


def _node_config() -> tuple[Json, bool]:
    """The keys of the config file, and whether it may send the token to another host."""
    named = os.getenv("BLANKET_CONFIG")
    try:
        if named:
            return _read_toml(Path(named)), True
        for directory in (Path(), _user_directory(), Path("/etc/blanket")):
            path = directory / "blanket.toml"
            is_trusted = path.is_absolute()
            if os.path.isfile(path) and (is_trusted or _is_ours(path)):
                return _read_toml(path), is_trusted
    except (OSError, ValueError, BlanketError) as error:
        if named:
            raise BlanketError(f"cannot read {named}: {error}", "CONFIG_INVALID") from error
    return {}, True


def _is_ours(path: Path) -> bool:
    """Windows reports the owner 0 for every file, and has no `getuid`."""
    owner = path.stat().st_uid
    return owner == 0 or owner == os.getuid()


def _read_toml(path: Path) -> Json:
    return tomllib.loads(read_text(path, "CONFIG_INVALID"))
