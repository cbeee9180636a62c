#!/bin/sh
# Runs a command beside four busy loops. They end with this script, even if it is killed.
for _ in 1 2 3 4; do
	while kill -0 $$ 2>/dev/null; do :; done &
done
"$@"
