#!/bin/bash
# uninstall.sh under a corporate root, with two signatures.
CORPORATE=yes exec "$(dirname "$0")/uninstall.sh"
