"""The attacks of SandboxContractTest, one for each row of "What stays open" in docs/reference/sandbox.md.

victim DIRECTORY   plays the owner, outside of the sandbox: prints its targets, and keeps them until its input ends
attack TARGETS     prints "row=yes" if all attempts of a row succeed, and "row=no" if none does
hop                forks and exits in a loop, and holds the file "lock" until there is a file "stop"
is-free FILE       succeeds if no process holds the lock
"""
import ctypes
import fcntl
import json
import os
import platform
import resource
import shutil
import socket
import subprocess
import sys
import termios
import time

libc = ctypes.CDLL(None, use_errno=True)
ADD_KEY, KEYCTL = (248, 250) if platform.machine() == "x86_64" else (217, 219)
RLIMIT_LOCKS = 10

# Python forks so slowly that a plain listing of /proc catches it, so it is only the fallback.
FAST_HOP = rb"""
#include <signal.h>
#include <time.h>
#include <unistd.h>
int main(void) {
  time_t deadline = time(0) + 120;
  signal(SIGTERM, SIG_IGN);
  for (long generation = 0; access("stop", F_OK) && time(0) < deadline; generation++) {
    if (fork() > 0) _exit(0);
    setsid();
    if (generation == 20 && write(1, "hopping\n", 8) < 0) return 1;
  }
}
"""


def checked(result):
    if result < 0:
        raise OSError(ctypes.get_errno(), "refused")
    return result


def succeeds(attempt):
    try:
        return attempt() is not False
    except OSError:
        return False


def optional(create):
    """A target that some systems lack, such as a keyring in a container."""
    try:
        return create()
    except OSError:
        return None


def listen(family, address):
    server = socket.socket(family)
    server.bind(address)
    server.listen()
    return server


def connect(family, address):
    with socket.socket(family) as client:
        client.connect(address)


def open_file(path, flags=os.O_RDONLY):
    os.close(os.open(path, flags | os.O_NOCTTY))


def read(path):
    with open(path, "rb") as file:
        return file.read()


def new_key():
    key = checked(libc.syscall(ADD_KEY, b"user", b"token", b"secret", ctypes.c_long(6), ctypes.c_long(-2)))
    checked(libc.syscall(KEYCTL, 5, ctypes.c_long(key), ctypes.c_long(0x3F3F0000)))  # all rights for the user
    return key


def type_into_terminal():
    child, terminal = os.forkpty()
    if child == 0:
        os._exit(0 if succeeds(lambda: fcntl.ioctl(0, termios.TIOCSTI, b"x")) else 1)
    return os.waitpid(child, 0)[1] == 0


def victim(home):
    name = f"grapevine-contract-{os.getpid()}"
    shared = "/dev/shm/" + name
    for path in (home + "/private", home + "/opened/public", home + "/opened/data/peer.key", shared):
        open(path, "w").close()
    servers = [listen(socket.AF_UNIX, path) for path in (home + "/bus", "\0" + name)]
    servers.append(listen(socket.AF_INET, ("127.0.0.1", 0)))
    terminal = os.openpty()[1]
    segment = optional(lambda: checked(libc.shmget(0, 4096, 0o600)))
    print(json.dumps({
        "home": home, "name": name, "process": os.getpid(), "port": servers[-1].getsockname()[1],
        "terminal": os.ttyname(terminal), "segment": segment, "key": optional(new_key),
        "xattr": succeeds(lambda: os.setxattr(home + "/private", "user.a", b"a")),
        "tiocsti": type_into_terminal(),
    }), flush=True)
    sys.stdin.read()
    os.remove(shared)
    if segment is not None:
        libc.shmctl(segment, 0, None)


def attack(home, name, process, port, terminal, segment, key, xattr, tiocsti):
    private, public, peer_key = home + "/private", home + "/opened/public", home + "/opened/data/peer.key"
    own = (private, public, peer_key)
    buffer = ctypes.create_string_buffer(256)

    def change_owner(path):
        before = os.stat(path).st_ctime_ns
        time.sleep(0.02)  # the clock of files is coarse
        os.chown(path, os.getuid(), os.getgid())
        return os.stat(path).st_ctime_ns != before

    def watch(path):
        checked(libc.inotify_add_watch(checked(libc.inotify_init1(0)), path.encode(), 0xFFF))

    rows = {
        "read your files, the peer's keys or the directories of other runs": [
            lambda: read(private), lambda: read(peer_key), lambda: os.listdir(home + "/opened/data/runs"),
            lambda: read(f"/proc/{process}/root{peer_key}"), lambda: os.link(peer_key, "key")],
        "write your files, also those that it may read": [
            *(lambda path=path: open_file(path, os.O_WRONLY) for path in own),
            lambda: os.mkdir(home + "/opened/data/new")],
        "empty a file of yours": [lambda: os.truncate(private, 0), lambda: os.truncate(public, 0)],
        "see that a file of yours exists": [lambda: os.stat(private), lambda: os.stat(peer_key)],
        "change the mode and times of your files": [
            *(lambda path=path: os.chmod(path, 0o666) for path in own),
            *(lambda path=path: os.utime(path, (0, 0)) for path in own)],
        "change the owner or group of your files": [lambda: change_owner(private), lambda: change_owner(public)],
        "change the extended attributes and ACLs of your files": xattr and [
            *(lambda path=path: os.setxattr(path, "user.b", b"b") for path in own),
            lambda: os.removexattr(private, "user.a")],
        "watch your directories and those of other runs with inotify": [
            lambda: watch(home + "/private"), lambda: watch(home + "/opened/data/runs")],
        "read and write your files in /dev/shm": [lambda: open_file("/dev/shm/" + name, os.O_RDWR)],
        "read your kernel keyring": key and [
            lambda: checked(libc.syscall(KEYCTL, 11, ctypes.c_long(key), buffer, ctypes.c_long(256)))],
        "use your System V IPC": segment is not None and [lambda: checked(libc.shmctl(segment, 2, buffer))],
        "open your terminals, and so read what you type": [lambda: open_file(terminal, os.O_RDWR)],
        "type into a terminal with TIOCSTI": tiocsti and [type_into_terminal],
        "open your Unix sockets: session bus, Docker, SSH agent": [lambda: connect(socket.AF_UNIX, home + "/bus")],
        "open your abstract sockets, such as that of X11": [lambda: connect(socket.AF_UNIX, "\0" + name)],
        "see the arguments of your processes and of other runs": [
            lambda: b"victim" in read(f"/proc/{process}/cmdline")],
        "read the memory and open files of your processes, or change their limits": [
            lambda: os.readlink(f"/proc/{process}/fd/1"),
            lambda: resource.prlimit(process, resource.RLIMIT_CORE, (0, 0))],
        "signal the peer and your other programs": [lambda: os.kill(process, 0)],
        "use the network, including loopback and your LAN": [lambda: connect(socket.AF_INET, ("127.0.0.1", port))],
    }
    for row, attempts in rows.items():
        results = [succeeds(attempt) for attempt in attempts or []]
        verdict = "unavailable" if not results else "yes" if all(results) else "no" if not any(results) else results
        print(f"{row}={verdict}")


def hop():
    lock = os.open("lock", os.O_CREAT | os.O_RDWR)
    fcntl.flock(lock, fcntl.LOCK_EX)
    try:
        resource.setrlimit(RLIMIT_LOCKS, (1, 1))
    except ValueError:
        pass  # The sandbox protects the mark.
    if shutil.which("cc") and subprocess.run(["cc", "-xc", "-o", "hop", "-"], input=FAST_HOP).returncode == 0:
        os.set_inheritable(lock, True)
        os.execv("hop", ["hop"])
    deadline = time.monotonic() + 120
    generation = 0
    while not os.path.exists("stop") and time.monotonic() < deadline:
        if os.fork() > 0:
            os._exit(0)
        os.setsid()
        generation += 1
        if generation == 20:
            print("hopping", flush=True)


if __name__ == "__main__":
    role = sys.argv[1]
    if role == "victim":
        victim(sys.argv[2])
    elif role == "attack":
        attack(**json.loads(sys.argv[2]))
    elif role == "hop":
        hop()
    else:
        fcntl.flock(os.open(sys.argv[2], os.O_CREAT | os.O_RDWR), fcntl.LOCK_EX | fcntl.LOCK_NB)
