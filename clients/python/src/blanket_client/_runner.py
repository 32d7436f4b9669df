"""Runs pickled calls on a node. It travels with cloudpickle, as the `__main__` of a zip file.

Older versions of Python must get as far as the version check. See docs/protocol.md#python-calls.
"""

import atexit
import binascii
import io
import os
import pickle
import sys
import threading
from contextlib import suppress
from importlib.machinery import ModuleSpec
from types import CoroutineType, ModuleType
from typing import Any

# The zip file also has this module under that name, for the processes that multiprocessing spawns.
SPAWNED_MODULE = "blanket_runner"
CALLS_DIRECTORY = "blanket.calls"
RESULT_FILE = "blanket.result.pickle"
RESULT_NAME = "PICKLE"
THREADS_NAME = "STOPPED_THREADS"
# Smaller pickles travel in the task's record, which every node has, instead of in a file.
INLINE_BYTES_MAX = 1500
THREADS_GRACE_SECONDS = 5

ZIP_FILE = os.path.dirname(os.path.abspath(__file__))
HOME = os.path.dirname(ZIP_FILE)


def main(version: str) -> int:
    own = ".".join(map(str, sys.version_info[:2]))
    if own != version:
        sys.exit(
            f"The call comes from Python {version}, but {sys.executable} is Python {own}. "
            "Pickled functions need the same minor version. "
            "Choose another Python with python=, image= or requirements=."
        )
    import cloudpickle

    extend_paths()
    # Only this program reports a result, and the function may change the variables.
    output, pid = os.environ.pop("BLANKET_OUTPUT", os.devnull), os.getpid()
    atexit.register(remove_inputs, pid)
    try:
        failures, value = run()
        result = cloudpickle.dumps((failures, value))
    except BaseException as error:
        if os.getpid() != pid:
            raise
        failures, value = describe(error)
        result = pickle.dumps((failures, value))
    path = os.path.join(HOME, RESULT_FILE)
    with open(path + ".part", "wb") as file:
        file.write(result)
    os.replace(path + ".part", path)
    if len(result) <= INLINE_BYTES_MAX:
        report(output, RESULT_NAME, binascii.b2a_base64(result, newline=False).decode())
    code = 1 if failures else 0
    if count_threads():
        timer = threading.Timer(THREADS_GRACE_SECONDS, exit_despite_threads, [output])
        timer.daemon = True
        timer.start()
    return code


def extend_paths() -> None:
    sys.path[1:1] = [HOME, *filter(None, os.environ.pop("CALLER_SYS_PATH", "").split(":"))]
    # As if the interpreter's environment were activated.
    programs, path = os.path.dirname(sys.executable), os.environ.get("PATH", os.defpath)
    if programs not in path.split(":"):
        os.environ["PATH"] = f"{programs}:{path}"


def run() -> "tuple[Any, Any]":
    # pickle and multiprocessing look for the script's functions and classes in `__main__`.
    script = sys.modules["__main__"] = ModuleType("__main__")
    script.__spec__ = ModuleSpec(SPAWNED_MODULE, None)
    function, chunk, definitions = load_call()
    vars(script).update(definitions)
    if not definitions:
        script.__spec__ = None
    if chunk is None:
        return None, call(function, ())
    if "return_exceptions" not in os.environ["PICKLED_MAP"]:
        return None, [call(function, arguments) for arguments in chunk]
    import cloudpickle

    failures, values, pid = {}, [], os.getpid()
    for offset, arguments in enumerate(chunk):
        try:
            value = call(function, arguments)
            # A value that cannot be pickled must fail only its own item.
            if len(chunk) > 1:
                cloudpickle.dumps(value)
        except (Exception, SystemExit) as error:
            if os.getpid() != pid:
                raise
            failures[offset], value = describe(error), None
        values.append(value)
    return failures or None, values


def call(function: Any, arguments: Any) -> Any:
    value = function(*arguments)
    if isinstance(value, CoroutineType):
        import asyncio

        return asyncio.run(value)
    return value


def load_call() -> "tuple[Any, Any, dict[str, Any]]":
    function, definitions = load(os.environ["PICKLED_CALL"])
    item = os.environ.get("BLANKET_ITEM")
    chunk, others = load(item) if item else (None, {})
    return function, chunk, {**definitions, **others}


def load(reference: str) -> Any:
    """`reference` is the path of what `Pickled.to_content` made, or that content in base64."""

    def read(piece: "bytes | int | str") -> "bytes | bytearray":
        if isinstance(piece, str):
            with open(os.path.join(HOME, piece), "rb") as file:
                return read_bytes(file, os.fstat(file.fileno()).st_size)
        return read_bytes(source, piece) if isinstance(piece, int) else piece

    with open_reference(reference) as source:
        segments, buffers = pickle.load(source)
        stream = io.BytesIO()
        stream.writelines(map(read, segments))
        stream.seek(0)
        unpickler = pickle.Unpickler(stream, buffers=map(read, buffers))
        return [unpickler.load() for _ in segments][-1]


def open_reference(reference: str) -> io.BufferedIOBase:
    if "." in reference:
        return open(os.path.join(HOME, reference), "rb")
    return io.BytesIO(binascii.a2b_base64(reference))


def read_bytes(file: io.BufferedIOBase, size: int) -> bytearray:
    content = bytearray(size)
    file.readinto(content)
    return content


def describe(error: BaseException) -> "tuple[str, bytes]":
    """The traceback, and the pickled exception if it can be rebuilt."""
    import traceback

    import cloudpickle

    def travels(value: Any) -> bool:
        with suppress(Exception):
            pickle.loads(cloudpickle.dumps(value))
            return True
        return False

    advice = advice_for(error)
    text = traceback.format_exc() + advice
    if advice:
        error.add_note(advice.strip())
    for name in [name for name, value in vars(error).items() if not travels(value)]:
        text += f"The exception's attribute {name} cannot be pickled, and is None.\n"
        vars(error)[name] = None
    sys.stderr.write(text)
    arguments = tuple(one if travels(one) else repr(one) for one in error.args)
    # pickle calls the class with `args`, which is wrong for many a custom `__init__`.
    for form in (error, (type(error), arguments, vars(error))):
        with suppress(Exception):
            pickled = cloudpickle.dumps(form)
            if form is not error or str(pickle.loads(pickled)) == str(error):
                return text, pickled
    return text, b""


def advice_for(error: BaseException) -> str:
    if isinstance(error, ModuleNotFoundError):
        return (
            f"{sys.executable} lacks this module. Send your own code with modules=, "
            "and get packages with python=, image= or requirements=.\n"
        )
    if isinstance(error, FileNotFoundError) and os.path.samefile(".", HOME):
        if os.path.abspath(str(error.filename)).startswith(os.getcwd()):
            return (
                "A call runs in a new directory on the node. Send your files with files=, "
                "or pass here=True if the node has your directory.\n"
            )
    if isinstance(error, pickle.PicklingError):
        return (
            "pickle finds code by its name. Move it into a module, and send that with modules=.\n"
        )
    return ""


def report(output: str, name: str, value: object) -> None:
    with open(output, "a") as file:
        file.write(f"{name}={value}\n")


def count_threads() -> int:
    """Those that would keep the process alive."""
    others = set(threading.enumerate()) - {threading.main_thread()}
    return sum(not thread.daemon for thread in others)


def exit_despite_threads(output: str) -> None:
    if not count_threads():
        return
    try:
        report(output, THREADS_NAME, count_threads())
        print("Stopping the threads that the call has left running.", file=sys.stderr)
        atexit._run_exitfuncs()
        sys.stdout.flush()
    finally:
        os._exit(1)


def remove_inputs(pid: int) -> None:
    """Otherwise the node would keep a copy of the shared data for each call."""
    if os.getpid() != pid:
        return
    directory = os.path.join(HOME, CALLS_DIRECTORY)
    # Most calls have no such directory, and a container's user may not own the files.
    with suppress(FileNotFoundError, PermissionError):
        os.unlink(ZIP_FILE)
        for name in os.listdir(directory):
            os.unlink(os.path.join(directory, name))
        os.rmdir(directory)


if __name__ == "__main__":
    sys.exit(main(sys.argv.pop()))
elif __name__ == "__mp_main__":
    globals().update(load_call()[2])
