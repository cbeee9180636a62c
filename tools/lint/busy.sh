#!/bin/sh
# Runs a command beside 20 busy loops. They end with this script, even if it is killed.
for _ in $(seq 20); do
	while kill -0 $$ 2>/dev/null; do :; done &
done
"$@"
