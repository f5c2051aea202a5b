#!/bin/sh
# Prints C source with these files of deploy/, as src/cli/install/deploy.h declares them.
# usage: tools/embed.sh FILE...
set -eu
echo '#include "cli/install/deploy.h"'
n=0
for file; do
	echo "static const uint8_t file_$((n += 1))[] = {"
	od -An -v -tu1 "$file" | sed 's/[0-9][0-9]*/&,/g'
	echo '0};'
done
echo 'const struct deploy_file deploy_files[] = {'
n=0
for file; do
	n=$((n + 1))
	echo "{\"${file#deploy/}\", {file_$n, sizeof(file_$n) - 1}},"
done
echo '{0}};'
