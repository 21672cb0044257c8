"""The thin client of the user's peer, for `grapevine run` and its relatives. Frame.java describes the protocol.

The peer does all the work. This process only owns what cannot be handed over: the three streams, the terminal and
the signals. Each command pays for the imports of this module, so it has few, and none from its own package.
"""

from __future__ import annotations

import os
import select
import signal
import socket
import sys
import threading
import time

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Callable, Iterator, Sequence
    from typing import Any

#: The commands that the peer serves.
COMMANDS = ("run", "shell", "jobs", "logs", "fetch", "wait", "cancel", "retry", "undo", "clean")
#: In place of an exit code: the Java program has to carry out the command, or to say why there is no peer.
IN_JAVA = -1

_FAILED = 125
_PIECE = 256 << 10
_GREETING_SECONDS = 5
_SILENCE_SECONDS = 10
#: After SIGTERM or a third SIGINT, the peer has this time to end the command.
_EXIT_SECONDS = 8
_NO_ANSWER = "Your peer does not answer. Look at its log: grapevine logs --peer"


def data_folders() -> Iterator[str]:
    """Yields the directories in which a peer of this user may run, in the order of PeerFolders.java."""
    if os.environ.get("GRAPEVINE_ACCESS_KEYFILE"):
        yield os.path.dirname(os.path.abspath(os.environ["GRAPEVINE_ACCESS_KEYFILE"]))
        return
    state = os.environ.get("XDG_STATE_HOME", "")
    if not os.path.isabs(state):
        state = os.path.join(os.environ.get("HOME") or os.path.expanduser("~"), ".local", "state")
    try:
        with open(os.path.join(state, "grapevine", "peers"), encoding="utf-8") as file:
            known = file.read().splitlines()
    except OSError:
        known = []
    # An unpacked archive can bring a folder data/, so the current directory comes first only if it is known.
    here = _directory()
    for folder in [here, *known] if here in known else [*known, here]:
        yield os.path.join(folder, "data")


def _directory() -> str:
    try:
        return os.getcwd()
    except OSError:
        return ""


def connect(data: str) -> socket.socket:
    """Returns a connection to the peer in this directory, which has proven itself.

    Raises:
        OSError: No peer of this user listens there. It is a `socket.timeout` if the peer hangs.
    """
    with open(os.path.join(data, "commands", "address"), "rb") as file:
        if os.fstat(file.fileno()).st_uid != os.geteuid():
            raise PermissionError("The peer belongs to another user.")
        port, key, proof = [*file.read().split(), b"0", b"", b""][:3]
    connection = socket.socket(socket.AF_UNIX if port == b"0" else socket.AF_INET)
    try:
        connection.settimeout(_GREETING_SECONDS)
        if port == b"0":
            connection.connect(os.path.join(os.path.realpath(data), "commands", "socket"))
        else:
            connection.connect(("127.0.0.1", int(port)))
            connection.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        connection.sendall(_frame(b"K", key))
        if _receive(connection, 5 + len(proof)) != _frame(b"K", proof):
            raise ConnectionRefusedError("Another program has the port of the peer.")
        connection.settimeout(None)
    except BaseException:
        connection.close()
        raise
    return connection


def _frame(kind: bytes, body: bytes) -> bytes:
    return kind + len(body).to_bytes(4, "big") + body


def _receive(connection: socket.socket, count: int) -> bytes:
    pieces = []
    while count:
        pieces.append(connection.recv(count))
        if not pieces[-1]:
            raise ConnectionResetError("The peer has closed the connection.")
        count -= len(pieces[-1])
    return b"".join(pieces)


def user_environment() -> dict[str, str]:
    """In the locale C, Python sets LC_CTYPE for itself (PEP 538). A run must get the locale that the user has."""
    variables = dict(os.environ)
    if "LC_CTYPE" in variables and os.path.exists("/proc/self/environ"):
        del variables["LC_CTYPE"]
        with open("/proc/self/environ", "rb") as file:
            for entry in file.read().split(b"\0"):
                if entry.startswith(b"LC_CTYPE="):
                    variables["LC_CTYPE"] = os.fsdecode(entry.partition(b"=")[2])
    return variables


def _start(work: Callable[..., object], *arguments: object) -> None:
    threading.Thread(target=work, args=arguments, daemon=True).start()


class Call:
    """One command at the peer, whose output is collected in `output`. It has no input and handles no signals."""

    def __init__(self, data: str, arguments: Sequence[str], directory: str, environment: dict[str, str]) -> None:
        self.output = {1: bytearray(), 2: bytearray()}
        self.bookmark = b""
        self.is_away = False
        self._has_hung_up = False
        self._data = data
        self._connection: socket.socket | None = None
        self._sending = threading.Lock()
        self._fields = [f"id={os.urandom(16).hex()}", *(f"argument={it}" for it in arguments)]
        self._fields += [f"variable={name}={value}" for name, value in environment.items()]
        if directory:
            found = os.stat(directory)
            self._fields += [f"directory={directory}", f"inode={found.st_dev}:{found.st_ino}"]
            self.describe(MAY_WRITE=os.access(directory, os.W_OK))

    def describe(self, *fields: str, **traits: object) -> None:
        """Adds to what the peer is told about this process; see Invocation.java."""
        self._fields += [*fields, *(f"trait={name}" for name, holds in traits.items() if holds)]

    def run(self, connection: socket.socket | None = None) -> int:
        """Returns the exit code. With a bookmark, it waits for a peer that restarts.

        Raises:
            OSError: The peer was lost or fell silent before it gave a bookmark.
        """
        while True:
            try:
                with connection or connect(self._data) as opened:
                    return self._converse(opened)
            except OSError:
                if self._has_hung_up or not self.bookmark:
                    raise
                self.miss_peer()
            connection = None
            time.sleep(0.25)

    def _converse(self, connection: socket.socket) -> int:
        fields = [*map(os.fsencode, self._fields), b"bookmark=" + self.bookmark, b""]
        connection.sendall(_frame(b"Q", b"\0".join(fields)))
        self._connection = connection
        while not self._has_hung_up:
            while not _is_readable(connection, _SILENCE_SECONDS):
                if not self.bookmark:
                    raise TimeoutError
                self.miss_peer()
            header = _receive(connection, 5)
            kind, body = header[:1], _receive(connection, int.from_bytes(header[1:], "big"))
            if self.is_away:
                self.find_peer()
            if kind == b"X":
                return int(body)
            if kind in b"12":
                bookmark, _, output = body.partition(b"\0")
                self.bookmark = bookmark or self.bookmark
                self.write(int(kind), output)
            else:
                self.handle(kind, body)
        return _FAILED

    def send(self, kind: bytes, body: bytes) -> None:
        """Sends a frame, unless the connection is lost. After a restart the peer asks again for what it lacks."""
        try:
            with self._sending:
                if self._connection:
                    self._connection.sendall(_frame(kind, body))
        except OSError:
            pass

    def hang_up(self) -> None:
        """Ends the command from another thread, as if this process had exited."""
        self._has_hung_up = True
        try:
            if self._connection:
                self._connection.shutdown(socket.SHUT_RDWR)
        except OSError:
            pass

    def forget_connection(self) -> None:
        """For a forked child, which would keep the connection open after the death of its parent."""
        if self._connection:
            self._connection.close()

    def write(self, descriptor: int, output: bytes) -> None:
        self.output[descriptor] += output

    def handle(self, kind: bytes, body: bytes) -> None:
        if kind == b"?":
            _start(lambda: self.send(b"A", _ask(body)))
        elif kind == b"F":
            self.send(b"A", b"")

    def miss_peer(self) -> None:
        self.is_away = True

    def find_peer(self) -> None:
        self.is_away = False


def _is_readable(connection: socket.socket, seconds: float) -> bool:
    if not hasattr(select, "poll"):
        return bool(select.select([connection], [], [], seconds)[0])
    poll = select.poll()  # Unlike select, it takes descriptors above 1023.
    poll.register(connection, select.POLLIN)
    return bool(poll.poll(seconds * 1000))


def _ask(question: bytes) -> bytes:
    """Asks at the terminal itself, since stdin may be meant for the command."""
    try:
        with open("/dev/tty", "rb", buffering=0) as terminal:
            os.write(2, b"grapevine: " + question + b" [y/N] ")
            line = terminal.read(4096)
    except OSError:
        return b""
    return line and (b"yes" if line.strip().lower() in (b"y", b"yes") else b"no")


class _Input:
    """Reads stdin only when the peer asks, and keeps it, so that another attempt or peer can have it again."""

    def __init__(self, send: Callable[[bytes, bytes], None]) -> None:
        self._send = send
        self._changed = threading.Condition()
        self._kept = bytearray()
        self._first = 0
        self._wanted: list[int] = []
        self._needs_more = threading.Event()
        #: None until the input has ended, and empty if it has ended in order.
        self._end: bytes | None = None
        _start(self._answer)
        _start(self._read)

    def request(self, offset: int, keep_from: int) -> None:
        with self._changed:
            forgotten = max(0, min(keep_from - self._first, len(self._kept)))
            del self._kept[:forgotten]
            self._first += forgotten
            self._wanted.append(offset)
            self._changed.notify()

    def _answer(self) -> None:
        while True:
            with self._changed:
                while not (answers := self._take_answers()):
                    self._changed.wait()
            for kind, body in answers:
                self._send(kind, body)

    def _take_answers(self) -> list[tuple[bytes, bytes]]:
        answers = []
        for offset in self._wanted.copy():
            start, head = offset - self._first, offset.to_bytes(8, "big")
            if 0 <= start < len(self._kept):
                answers.append((b"I", head + self._kept[start : start + _PIECE]))
            elif start != len(self._kept):
                answers.append((b"E", head))
            elif self._end is not None:
                answers.append((b"E" if self._end else b"I", head + self._end))
            else:
                self._needs_more.set()
                continue
            self._wanted.remove(offset)
        return answers

    def _read(self) -> None:
        while self._end is None and self._needs_more.wait():
            piece, error = b"", b""
            try:
                piece = os.read(0, _PIECE)
            except BlockingIOError:
                select.select([0], [], [])
                continue
            except OSError as failed:
                # A terminal that is gone, and an input that is unreadable from the start, as under nohup, just end.
                if (self._first or self._kept) and not _is_device(0):
                    error = str(failed.strerror).encode()
            with self._changed:
                self._needs_more.clear()
                self._kept += piece
                self._end = None if piece else error
                self._changed.notify()


def _is_device(descriptor: int) -> bool:
    return os.fstat(descriptor).st_mode & 0o170000 == 0o020000


class _Terminal:
    """The terminal at stdin. A background job of the shell neither reads nor changes it until `fg`."""

    def __init__(self, send: Callable[[bytes, bytes], None]) -> None:
        self._send = send
        self._lock = threading.RLock()
        self._saved: Any = None
        self._is_wanted = self._has_reader = False

    def want(self, is_raw: bool) -> None:
        with self._lock:
            self._is_wanted = is_raw
            if not is_raw:
                self.restore()
            elif not self._has_reader:
                self._has_reader = True
                self._take()
                _start(self._read_keys)

    def _read_keys(self) -> None:
        size = ""
        try:
            while True:
                if not self._take():
                    size = ""
                    time.sleep(0.1)
                    continue
                if size != (size := _window()):
                    self._send(b"W", size.encode())
                if keys := self._read():
                    self._send(b"Y", keys)
        except OSError:
            self._send(b"S", b"HUP")

    def _take(self) -> bool:
        import termios
        import tty

        with self._lock:
            if not self._is_wanted or not _is_in_foreground():
                return False
            try:
                settings = termios.tcgetattr(0)
                # The shell has restored its own settings if this process was stopped meanwhile.
                if self._saved is None or settings[3] & termios.ISIG:
                    self._saved = self._saved or settings
                    tty.setraw(0, termios.TCSANOW)
            except termios.error as gone:
                raise OSError(*gone.args) from None
            return True

    def _read(self) -> bytes:
        if not select.select([0], [], [], 0.1)[0]:
            return b""
        with self._lock:
            if self._saved is None or not _is_in_foreground():
                return b""
            if keys := os.read(0, 4096):
                return keys
        raise OSError("The terminal is gone.")

    def restore(self) -> None:
        with self._lock:
            if self._saved is not None and _is_in_foreground():
                import termios

                try:
                    termios.tcsetattr(0, termios.TCSADRAIN, self._saved)
                except termios.error:
                    pass
            self._saved = None

    def suspend(self) -> None:
        with self._lock:
            self.restore()
            os.kill(0, signal.SIGTSTP)
            time.sleep(0.1)  # The signal may stop another thread first.


def _is_in_foreground() -> bool:
    try:
        return os.tcgetpgrp(0) == os.getpgrp()
    except OSError:
        return True  # A terminal that does not control this process has no job control.


def _window() -> str:
    for descriptor in range(3):
        try:
            return "{}x{}".format(*os.get_terminal_size(descriptor))
        except (OSError, ValueError):
            pass
    return ""


def _is_null(descriptor: int) -> bool:
    return os.path.samestat(os.fstat(descriptor), os.stat(os.devnull))


class _Command(Call):
    """The call of a process that is nothing but this command."""

    def __init__(self, data: str, arguments: Sequence[str], build: str) -> None:
        super().__init__(data, arguments, _directory(), user_environment())
        self._terminals = [os.isatty(it) for it in range(3)]
        self._terminal = _Terminal(self.send)
        self._input: _Input | None = None
        self._failed: set[int] = set()
        self._interrupts = 0
        self._is_raw = False
        mask = os.umask(0o077)
        os.umask(mask)
        self.describe(
            f"build={build}",
            f"window={_window()}",
            f"umask={mask:04o}",
            HAS_JAVA=True,
            STDIN_TERMINAL=self._terminals[0],
            STDOUT_TERMINAL=self._terminals[1],
            STDERR_TERMINAL=self._terminals[2],
            INTERACTIVE=self._terminals[2] and os.environ.get("TERM", "dumb") != "dumb",
            STDIN_NULL=_is_null(0),
            # What goes to /dev/null is read from the log later, where the two should stay apart.
            SHARED_OUTPUT=os.path.sameopenfile(1, 2) and not _is_null(1),
        )

    def main(self, connection: socket.socket) -> int:
        numbers = (signal.SIGINT, signal.SIGQUIT, signal.SIGTERM, signal.SIGHUP)
        earlier = {it: signal.signal(it, self._forward) for it in numbers if signal.getsignal(it) != signal.SIG_IGN}
        # A job in the shell's background is not stopped for its input.
        earlier.update((it, signal.signal(it, signal.SIG_IGN)) for it in (signal.SIGTTIN, signal.SIGTTOU))
        try:
            return self.run(connection)
        except OSError:
            _say(_NO_ANSWER)
            return _FAILED
        finally:
            self._terminal.want(False)
            for number, handler in earlier.items():
                signal.signal(number, handler)

    def _forward(self, number: int, _: object) -> None:
        name = signal.Signals(number).name[3:]
        self._interrupts += name in ("INT", "QUIT")
        if self.is_away and name != "HUP":
            _say("your peer does not know of this signal. When it is back, see: grapevine jobs")
            self._exit_after(0, 128 + number)
        if name == "TERM" or self._interrupts >= 3:
            _start(self._exit_after, _EXIT_SECONDS, 128 + number)
        # The interrupted thread may be sending itself.
        _start(self.send, b"S", name.encode())

    def _exit_after(self, seconds: int, code: int) -> None:
        time.sleep(min(seconds, 1e9))
        self._terminal.want(False)
        os._exit(code)

    def write(self, descriptor: int, output: bytes) -> None:
        rest = memoryview(output)
        try:
            while rest and descriptor not in self._failed:
                try:
                    rest = rest[os.write(descriptor, rest) :]
                except BlockingIOError:  # Another program has made the descriptor non-blocking.
                    select.select([], [descriptor], [])
        except OSError as failed:
            self._failed.add(descriptor)
            if not self._terminals[descriptor]:  # A closed terminal ends no run.
                is_unread = isinstance(failed, (BrokenPipeError, ConnectionError))
                self.send(b"S", b"PIPE" if is_unread else b"FULL")

    def handle(self, kind: bytes, body: bytes) -> None:
        if kind == b"R":
            self._input = self._input or _Input(self.send)
            self._input.request(int.from_bytes(body[:8], "big"), int.from_bytes(body[8:], "big"))
        elif kind == b"L":
            _start(self._exit_after, *map(int, body.split()))
        elif kind == b"M" and body == b"suspend":
            self._terminal.suspend()
        elif kind == b"M":
            self._is_raw = body == b"raw"
            self._terminal.want(self._is_raw)
        else:
            super().handle(kind, body)

    def miss_peer(self) -> None:
        """While the terminal is raw, only the peer could tell Ctrl+C from another key."""
        self._terminal.want(False)
        if not self.is_away:
            number = self.bookmark.split()[0].decode()
            safe = "" if number == "0" else f"run {number} is not lost, and "
            _say(f"your peer does not answer; {safe}this command waits for it")
        super().miss_peer()

    def find_peer(self) -> None:
        super().find_peer()
        self._terminal.want(self._is_raw)


def _say(line: str) -> None:
    try:
        os.write(2, f"grapevine: {line}\n".encode())
    except OSError:
        pass


def main(arguments: Sequence[str], build: str) -> int:
    """Lets the user's peer carry out a command, and returns its exit code or `IN_JAVA`.

    Args:
        build: The size of the jar that this client has come with.
    """
    if not arguments or arguments[0] not in COMMANDS or os.environ.get("GRAPEVINE_URL", "").strip():
        return IN_JAVA
    # The socket must not get the number of a closed stream. An output is opened for reading, so a write still fails.
    while (descriptor := os.open(os.devnull, os.O_RDONLY)) <= 2:
        os.set_inheritable(descriptor, True)
    os.close(descriptor)
    for data in data_folders():
        try:
            connection = connect(data)
        except socket.timeout:
            _say(_NO_ANSWER)
            return _FAILED
        except OSError:
            continue
        return _Command(data, arguments, build).main(connection)
    return IN_JAVA


def main_of_script() -> None:
    """The entry for grapevine.sh, whose first arguments are the folder of this file, the script, and the jar."""
    script, jar, *arguments = sys.argv[2:]
    code = main(arguments, str(os.stat(jar).st_size))
    if code == IN_JAVA:
        signal.signal(signal.SIGPIPE, signal.SIG_DFL)
        os.execve("/bin/sh", ["sh", script, "--in-java", *arguments], user_environment())
    os._exit(code)
