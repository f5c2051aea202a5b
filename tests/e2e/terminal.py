"""Runs a command on a terminal of 24 lines and COLUMNS columns, and prints what it shows."""

import fcntl
import os
import pty
import struct
import subprocess
import sys
import termios

ours, theirs = pty.openpty()
size = struct.pack("HHHH", 24, int(os.environ.get("COLUMNS", "80")), 0, 0)
fcntl.ioctl(theirs, termios.TIOCSWINSZ, size)
child = subprocess.Popen(
    sys.argv[1:], stdout=theirs, stderr=theirs, env={**os.environ, "NO_COLOR": "1"}
)
os.close(theirs)
shown = b""
try:
    while piece := os.read(ours, 65536):
        shown += piece
except OSError:  # The command has closed its side.
    pass
# A progress line is erased by what follows it.
for line in shown.split(b"\r\n")[:-1]:
    sys.stdout.buffer.write(line.rpartition(b"\r\033[K")[2] + b"\n")
sys.exit(child.wait())
