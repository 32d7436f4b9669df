"""Runs pickled calls on a node. It travels with cloudpickle, as the `__main__` of a zip file.

Older versions of Python must get as far as the version check.
"""

import binascii
import itertools
import os
import pickle
import sys
from typing import Any

RESULT_FILE = "blanket.result.pickle"
RESULT_NAME = "PICKLE"
BUFFER_FILE = "blanket.calls/buffer-{}"
# Smaller pickles travel in the task's record, which every node has, instead of in a file.
INLINE_BYTES_MAX = 1500


def main(home: str, version: str, function: str, chunk: str = "") -> int:
    own = ".".join(map(str, sys.version_info[:2]))
    if own != version:
        sys.exit(
            f"The call comes from Python {version}, but {sys.executable} is Python {own}. "
            "Pickled functions need the same minor version. "
            "Choose another Python with python=, image= or requirements=."
        )
    import cloudpickle

    sys.path.insert(1, home)
    # Only this program reports a result, and the function may change the variables.
    output, pid = os.environ.pop("BLANKET_OUTPUT", os.devnull), os.getpid()
    try:
        call = load(home, function)
        values = [call(*arguments) for arguments in load(home, chunk)] if chunk else call()
        code, result = 0, cloudpickle.dumps((None, values))
    except BaseException as error:
        if os.getpid() != pid:
            raise
        code, result = 1, pickle.dumps(describe(error))
    path = os.path.join(home, RESULT_FILE)
    with open(path + ".part", "wb") as file:
        file.write(result)
    os.replace(path + ".part", path)
    if len(result) <= INLINE_BYTES_MAX:
        with open(output, "ab") as file:
            file.write(RESULT_NAME.encode() + b"=" + binascii.b2a_base64(result))
    return code


def load(home: str, reference: str) -> Any:
    """`reference` is the path of a pickle, or the pickle itself in base64."""

    def read(name: str) -> bytearray:
        with open(os.path.join(home, name), "rb") as file:
            content = bytearray(os.fstat(file.fileno()).st_size)
            file.readinto(content)
        return content

    content = read(reference) if "." in reference else binascii.a2b_base64(reference)
    return pickle.loads(content, buffers=map(read, map(BUFFER_FILE.format, itertools.count())))


def describe(error: BaseException) -> "tuple[str, bytes]":
    """The traceback, and the pickled exception if it can be rebuilt."""
    import traceback

    import cloudpickle

    text = traceback.format_exc()
    if isinstance(error, ModuleNotFoundError):
        text += (
            f"{sys.executable} lacks this module. Send your own code with modules=, "
            "and get packages with python=, image= or requirements=.\n"
        )
    sys.stderr.write(text)
    # pickle calls the class with `args`, which is wrong for many a custom `__init__`.
    for form in (error, (type(error), error.args, vars(error))):
        try:
            pickled = cloudpickle.dumps(form)
            if form is not error or str(pickle.loads(pickled)) == str(error):
                return text, pickled
        except Exception:
            continue
    return text, b""


if __name__ == "__main__":
    words, sys.argv = sys.argv[1:], sys.argv[:1]
    sys.exit(main(os.path.dirname(os.path.abspath(sys.argv[0])), *words))
