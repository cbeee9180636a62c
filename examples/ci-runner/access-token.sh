#!/bin/sh
# Trades the secret of a CI job, a service token, for a short-lived access token.
#
#   access-token.sh create FILE AUDIENCE   the access token works only at that service
#   access-token.sh revoke FILE
#
# Both need the service account in JETON_ACCOUNT, and its token in JETON_TOKEN.
# The steps in between do not get the secret. They send the access token with: curl --header @FILE
# It is valid for 20 minutes, so create it just before the first step that needs it.
set -euf
umask 077
usage="usage: access-token.sh create FILE AUDIENCE | revoke FILE"
file=${2:?$usage}

# JETON_URL may list several nodes, separated by commas. Both requests are safe to repeat at the next.
# Secrets come through a pipe: every user of the machine can see the arguments of curl.
ask() {
	config=$(cat) IFS=', '
	for node in ${JETON_URL:?}; do
		printf '%s\n' "$config" |
			curl --config - --fail --silent --show-error --max-time 10 ${JETON_CACERT:+--cacert "$JETON_CACERT"} "${node%/}/oauth2/$1" &&
			return
	done
}

case $1 in
create)
	audience=${3:?$usage}
	answer=$(printf 'user = "%s:%s"\ndata = "grant_type=client_credentials"\ndata-urlencode = "audience=%s"\n' \
		"$JETON_ACCOUNT" "$JETON_TOKEN" "$audience" | ask token)
	token=${answer#*'"access_token":"'}
	echo "Authorization: Bearer ${token%%\"*}" >"$file"
	;;
revoke)
	header=$(cat "$file")
	printf 'user = "%s:%s"\ndata-urlencode = "token=%s"\n' "$JETON_ACCOUNT" "$JETON_TOKEN" "${header##* }" | ask revoke
	rm "$file"
	;;
*)
	echo "$usage" >&2
	exit 64
	;;
esac
