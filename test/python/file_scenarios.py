"""What a download does to the user's directory. test_same_as_cli.py runs each case both ways."""

from dataclasses import dataclass, field

# Each file's text by its path. An empty directory ends with "/", and a program with "*".
# A `.git` is its commits, newest first. Logs are left out, and `.~task-ID~` is `.~task~`.
type Tree = dict[str, str]


@dataclass
class Difference:
    reason: str
    # What Python leaves instead. None means that the path is absent.
    paths: dict[str, str | None]
    fails: bool = False


@dataclass
class Scenario:
    """The commands are for a shell. `put TEXT PATH…` writes files, and $RUN counts from 1."""

    name: str
    before: str
    task: str
    expected: Tree
    # Runs between the submission and the download.
    user: str = ""
    files: list[str] = field(default_factory=lambda: ["."])
    get: str = "."
    changed: bool = False
    exclude: tuple[str, ...] = ()
    runs: int = 1
    # The range of an array, for each run.
    arrays: tuple[str, ...] = ()
    checkpoint: str | None = None
    # Runs before each later run. It may print the project's new path.
    between: str = ""
    # The last download fails, because a result is not where it belongs.
    fails: bool = False
    # Must succeed at the end.
    check: str = ""
    # Words that the messages must have.
    told: tuple[str, ...] = ()
    in_python: Difference | None = None


REPOSITORY = "put v1 a b; git init -q; git add .; git commit -qm one"
COMMIT = "put task a; git commit -qam task"
COMMITTED = {"a": "task", "a.~1~": "v1", "b": "v1", ".git": "task one"}
UNCHANGED = {"a": "v1", "b": "v1", ".git": "one"}
WITH_GIT = [".", ".git"]
EARLIER = "out/.earlier.~1~"
BACKUPS = "Python keeps a backup of every file that it replaces"
NO_RECORD = "Python keeps no record of its downloads to another directory"

SCENARIOS = [
    Scenario(
        "only the task changes files",
        before="put v1 a b deleted",
        task="put task a d/new; rm deleted; mkdir empty",
        expected={"a": "task", "a.~1~": "v1", "b": "v1", "deleted": "v1"}
        | {"d/new": "task", "empty/": ""},
        told=("a.~1~",),
    ),
    Scenario(
        "only the user changes inputs",
        before="put v1 a deleted gone/a gone/vendored/.git/HEAD gone/submodule/.git",
        task="put task result",
        user="put mine a new; rm -r deleted gone",
        expected={"a": "mine", "new": "mine", "result": "task"},
        check="test a -nt result",
    ),
    Scenario(
        "both change a file",
        before="put v1 a alike",
        task="put task a; put v2 alike",
        user="put mine a; put v2 alike",
        expected={"a": "mine", "a.~task~": "task", "alike": "v2"},
        told=("conflict",),
        fails=True,
    ),
    Scenario(
        "both create a file",
        before="put v1 a",
        task="put task new d/new",
        user="put mine new d/new",
        expected={"a": "v1", "new": "mine", "new.~task~": "task"}
        | {"d/new": "mine", "d/new.~task~": "task"},
        told=("conflict",),
        fails=True,
    ),
    Scenario(
        "the user deletes what the task writes to",
        before="put v1 a d/old",
        task="put task a d/new",
        user="rm -r a d",
        expected={"a.~task~": "task", "d/new": "task"},
        told=("conflict",),
        fails=True,
    ),
    Scenario(
        "the task touches inputs",
        before="put v1 stamp edited deleted other; touch -t 202001010000 *",
        task="touch stamp edited deleted",
        user="put mine edited; rm deleted",
        expected={"stamp": "v1", "edited": "mine", "other": "v1"},
        check="test stamp -nt other",
    ),
    Scenario(
        "the task changes a mode and a link",
        before="put v1 a b; ln -s a link",
        task="chmod +x a; ln -sf b link",
        expected={"a*": "v1", "a.~1~": "v1", "b": "v1", "link": "-> b", "link.~1~": "-> a"},
    ),
    Scenario(
        "the task swaps files and directories",
        before="put v1 a d/old edited/old",
        task="rm -r a d edited; put task a/new d edited",
        user="put mine edited/old",
        expected={"a/new": "task", "a.~1~": "v1", "d": "task", "d.~1~/old": "v1"}
        | {"edited/old": "mine", "edited.~task~": "task"},
        fails=True,
    ),
    Scenario(
        "the task writes files that were not sent",
        before="put v1 src/a src/ignored outside; put ignored src/.blanketignore",
        files=["src"],
        task="put task src/ignored outside",
        user="put mine outside",
        expected={"src/a": "v1", "src/.blanketignore": "ignored"}
        | {"src/ignored": "v1", "src/ignored.~task~": "task"}
        | {"outside": "task", "outside.~1~": "mine"},
        told=("conflict: the task did not get your",),
        fails=True,
    ),
    Scenario(
        "the task writes files that Git kept here",
        before=f"{REPOSITORY}; put runs/ .gitignore; put 101 runs/model; put key .env d/.env",
        task="put 1 runs/model runs/new .env; rm -r d; put 1 d; git init -q",
        expected=UNCHANGED
        | {".gitignore": "runs/", "runs/model": "101", "runs/model.~task~": "1", "runs/new": "1"}
        | {".env": "key", ".env.~task~": "1", "d/.env": "key", "d.~task~": "1"},
        told=("conflict: the task did not get your", "not sending .env, .git/, d/.env, runs/"),
        fails=True,
    ),
    Scenario(
        "ignored results are the next run's inputs",
        before=f"{REPOSITORY}; put runs/ .gitignore; put mine runs/notes",
        task="test ! -e runs/notes; put $(cat runs/a/model || :)$RUN runs/a/model",
        runs=3,
        expected=UNCHANGED | {".gitignore": "runs/", "runs/notes": "mine", "runs/a/model": "123"},
        in_python=Difference(BACKUPS, {"runs/a/model.~1~": "1", "runs/a/model.~2~": "12"}),
    ),
    Scenario(
        "a named path is an input although Git ignores it",
        before=f"{REPOSITORY}; put runs/ .gitignore; put 101 runs/model",
        files=[".", "runs"],
        task="put 102 runs/model",
        expected=UNCHANGED | {".gitignore": "runs/", "runs/model": "102", "runs/model.~1~": "101"},
    ),
    Scenario(
        "a declared checkpoint from local training is an input",
        before=f"{REPOSITORY}; put runs/ .gitignore; put 101 runs/model; put mine runs/notes",
        checkpoint="runs/model",
        task="test ! -e runs/notes; put $(($(cat runs/model) + 1)) runs/model",
        expected=UNCHANGED
        | {".gitignore": "runs/", "runs/notes": "mine"}
        | {"runs/model": "102", "runs/model.~1~": "101"},
    ),
    *(
        Scenario(
            f"ignored results are inputs after {name}",
            before="put model .gitignore; put v1 a",
            task="put $(cat model || :)$RUN model",
            runs=3,
            between=between,
            expected={".gitignore": "model", "a": "v1", "model": "123"},
            in_python=Difference(BACKUPS, {"model.~1~": "1", "model.~2~": "12"}),
        )
        for name, between in {
            "a rename": 'rm blanket.std*; mv "$PWD" "$PWD-2"; echo "$PWD-2"',
            "a move to another disk": 'cp -a "$PWD" "$PWD-2"; rm -r "$PWD"; echo "$PWD-2"',
        }.items()
    ),
    Scenario(
        "a cache that Git ignores is no conflict",
        before="put __pycache__/ .gitignore; put v1 a; put mine __pycache__/a.pyc",
        task="put task __pycache__/a.pyc",
        expected={".gitignore": "__pycache__/", "a": "v1", "__pycache__/a.pyc": "mine"},
    ),
    Scenario(
        "a result is a link to the outside",
        before="put v1 a",
        task="ln -s /bin/sh model",
        expected={"a": "v1"},
        told=("model: it is a link to /bin/sh",),
        fails=True,
    ),
    Scenario(
        "a virtual environment has a link to the outside",
        before="true",
        files=[],
        task="put task env/pyvenv.cfg; mkdir env/bin; ln -s /bin/sh env/bin/python",
        get="out",
        expected={"out/env/pyvenv.cfg": "task", "out/env/bin/": ""},
    ),
    Scenario(
        "a smaller array follows a larger one",
        before="put mine out/notes out/4/notes",
        files=[],
        task='put $RUN score; test $RUN = 3 || put old "only$BLANKET_INDEX"',
        get="out",
        runs=3,
        arrays=("1,3,4", "1,3,4", "1"),
        expected={"out/notes": "mine", "out/4/notes": "mine", "out/1/score": "3"}
        | {"out/1/score.~1~": "1", "out/1/score.~2~": "2", f"{EARLIER}/1/only1": "old"}
        | {f"{EARLIER}/3/score": "2", f"{EARLIER}/3/score.~1~": "1", f"{EARLIER}/3/only3": "old"}
        | {f"{EARLIER}/4/score": "2", f"{EARLIER}/4/score.~1~": "1", f"{EARLIER}/4/only4": "old"},
        told=(".earlier.~1~",),
    ),
    Scenario(
        "an array follows a single task",
        before="true",
        files=[],
        task="put $RUN 2/score",
        get="out",
        runs=2,
        arrays=("", "1"),
        expected={"out/2/score": "1", "out/1/2/score": "2"},
    ),
    Scenario(
        "a second run in place",
        before="put v1 a",
        task="put $RUN model",
        runs=2,
        expected={"a": "v1", "model": "2"},
        in_python=Difference(BACKUPS, {"model.~1~": "1"}),
    ),
    Scenario(
        "four runs to one directory",
        before="put v1 a",
        task="put $RUN model",
        get="out",
        runs=4,
        expected={"a": "v1", "out/a": "v1", "out/model": "4"}
        | {"out/model.~1~": "1", "out/model.~2~": "2", "out/model.~3~": "3"},
    ),
    Scenario(
        "a deeper directory whose logs are ignored",
        before="put '*.log' .blanketignore",
        task="put task model",
        get="runs/new",
        runs=2,
        expected={".blanketignore": "*.log", "runs/new/.blanketignore": "*.log"}
        | {"runs/new/model": "task"},
    ),
    Scenario(
        "the task writes to a directory with the name of the download",
        before="put v1 a",
        task="put 1 model; put $((3 - RUN)) out/model",
        get="out",
        runs=2,
        expected={"a": "v1", "out/a": "v1", "out/model": "1"}
        | {"out/out/model": "1", "out/out/model.~1~": "2"},
    ),
    Scenario(
        "a task looks for earlier results",
        before="put v1 a",
        task="if test -e out/model; then put yes found; fi; put task model",
        get="out",
        changed=True,
        runs=2,
        expected={"a": "v1", "out/model": "task"},
        in_python=Difference("`run` does not know where the results will go", {"out/found": "yes"}),
    ),
    Scenario(
        "the user has a file in the download directory",
        before="put mine out/notes",
        task="cp out/notes copy",
        get="out",
        expected={"out/notes": "mine", "out/copy": "mine", "out/out/notes": "mine"},
        in_python=Difference(NO_RECORD, {"out/out/notes": None}),
    ),
    Scenario(
        "results in another directory are sent",
        before="put v1 a",
        task="true",
        get="out$RUN",
        runs=2,
        expected={"a": "v1", "out1/a": "v1", "out2/a": "v1", "out2/out1/a": "v1"},
        told=("earlier downloads in out1", ".blanketignore"),
    ),
    Scenario(
        "the user commits",
        before=REPOSITORY,
        files=WITH_GIT,
        task="git status",
        user="put mine a; git commit -qam mine; git gc -q",
        expected={"a": "mine", "b": "v1", ".git": "mine one"},
    ),
    Scenario(
        "the task commits while the user runs git status",
        before=REPOSITORY,
        files=WITH_GIT,
        task=f"{COMMIT}; git gc -q",
        user="touch -t 202001010000 b; git status",
        expected=COMMITTED,
        check="git diff --quiet HEAD",
    ),
    Scenario(
        "both commit",
        before=REPOSITORY,
        files=WITH_GIT,
        task=COMMIT,
        user="git commit -qm mine --allow-empty",
        expected=COMMITTED | {".git": "mine one"},
        told=(".git",),
        fails=True,
    ),
    Scenario(
        "the task makes a new repository",
        before=REPOSITORY,
        files=WITH_GIT,
        task="rm -rf .git; git init -q",
        expected=UNCHANGED,
        told=(".git",),
        fails=True,
    ),
    Scenario(
        "the task damages a Git object",
        before=REPOSITORY,
        files=WITH_GIT,
        task="object=$(find .git/objects -type f | head -n 1); chmod u+w $object; : >$object",
        expected=UNCHANGED,
        told=(".git/objects",),
        fails=True,
    ),
    Scenario(
        "only the changes of a task that commits",
        before=REPOSITORY,
        files=WITH_GIT,
        task=COMMIT,
        changed=True,
        expected=COMMITTED,
        in_python=Difference("Python makes no second download", {".git": "one"}, True),
    ),
    Scenario(
        "virtual environments in the uploaded directory",
        before="put mine .venv/pyvenv.cfg .venv/activate; ln -s /bin/sh .venv/python",
        task="put task .venv/pyvenv.cfg .venv/activate sub/env/pyvenv.cfg sub/result",
        expected={".venv/pyvenv.cfg": "mine", ".venv/activate": "mine"}
        | {".venv/python": "-> /bin/sh", "sub/result": "task"},
        told=(".venv/: ", "8 B", "sub/env/: "),
    ),
    Scenario(
        "virtual environments and excluded files elsewhere",
        before="put v1 a; put mine out/.venv/pyvenv.cfg",
        task="put task .venv/pyvenv.cfg env/pyvenv.cfg env/x,y cache/a; ln -s . .venv/lib64",
        files=["a"],
        get="out",
        exclude=("*,y", "cache/"),
        expected={"a": "v1", "out/a": "v1"}
        | {"out/.venv/pyvenv.cfg": "mine", "out/env/pyvenv.cfg": "task"},
        told=(".venv/: ", "env (4 B)", "env/x,y: ", "cache/: "),
    ),
    Scenario(
        "a repository in the download directory",
        before=REPOSITORY,
        files=WITH_GIT,
        task="git commit -qm run$RUN --allow-empty",
        get="out",
        runs=2,
        expected=UNCHANGED | {"out/a": "v1", "out/b": "v1", "out/.git": "run2 one"},
        in_python=Difference(NO_RECORD, {"out/.git": "run1 one"}, True),
    ),
]
