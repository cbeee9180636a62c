#!/bin/sh
# Calls a protected service from cron. It prints only errors, and cron mails them. The crontab:
#
#   MAILTO=ops@example.com
#   PATH=/usr/local/bin:/usr/bin:/bin
#   JETON_URL=https://jeton.example:9200
#   17 2 * * *  /opt/job.sh /etc/job.token orders https://orders.example/report
#
# Only the owner of the job may read the file with the token: chmod 600 /etc/job.token
set -eu
token_file=$1 audience=$2 url=$3

# The service gets an access token that works nowhere else.
token=$(jeton login --token-file "$token_file" --audience "$audience")

# The token comes through a pipe: every user of the machine can see the arguments of curl.
echo "Authorization: Bearer $token" |
	curl --fail --silent --show-error --max-time 60 --output /dev/null --header @- "$url"
