#!/bin/sh
# Stands for quorate and quorated in a pod's image, and gives them the test's
# clock and partitions.  A recovery pod would not inherit variables of the node's.
export LD_PRELOAD='/usr/local/lib/cut.so /usr/local/lib/skew.so'
export SKEW_FILE=/usr/local/lib/clock CUT_FILE=/var/lib/quorate/cut
exec "/usr/local/lib/${0##*/}" "$@"
