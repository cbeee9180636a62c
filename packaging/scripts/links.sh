#!/bin/sh
# Makes the image's links with the names of Elasticsearch's tools: links.sh DIRECTORY.
set -eu
mkdir -p "$1"
for tool in reset-password service-tokens users; do
	ln -s jeton "$1/elasticsearch-$tool"
done
