#!/bin/bash
# interrupted_test.py with a full disk and I/O errors, and with Raft's reset and an etcd.
# Long: it runs thousands of commands.
exec python3 "$(dirname "$0")/interrupted_test.py" --long
