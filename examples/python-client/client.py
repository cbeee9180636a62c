"""Calls a protected service every second, with short-lived access tokens.

usage: client.py ACCOUNT TOKEN_FILE AUDIENCE URL

TOKEN_FILE has a token of the service account, which is sent to Jeton alone. The access tokens
work only at the service that AUDIENCE names. The environment has
JETON_URL, with one node or several separated by commas, and JETON_CACERT.
This needs Python 3.9 or newer.
"""
import json
import os
import ssl
import sys
import time
from urllib.error import HTTPError
from urllib.parse import urlencode
from urllib.request import Request, urlopen


class Client:
    def __init__(self, jeton, account, token_file, audience, ca_file=None):
        self.nodes = [node.strip().rstrip("/") for node in jeton.split(",")]
        self.account, self.token_file, self.audience = account, token_file, audience
        self.tls = ssl.create_default_context(cafile=ca_file)
        self.renew()

    def renew(self):
        """Gets an access token. The token in the file may have been rotated, so this reads it again."""
        with open(self.token_file, encoding="ascii") as file:
            secret = file.read().strip()
        form = {"grant_type": "client_credentials", "client_id": self.account, "client_secret": secret,
                "audience": self.audience}
        answer = self._request_token(urlencode(form).encode())
        self.access_token = answer["access_token"]
        self.renew_at = time.monotonic() + 0.9 * answer["expires_in"]

    def _request_token(self, form):
        """Asks the nodes in turn. That is safe: an access token that got lost just expires."""
        for _ in self.nodes:
            try:
                with urlopen(self.nodes[0] + "/oauth2/token", form, timeout=10, context=self.tls) as response:
                    return json.load(response)
            except OSError as error:
                if isinstance(error, HTTPError) and error.code < 500:
                    raise
                failure = error
            self.nodes = self.nodes[1:] + self.nodes[:1]
        raise failure

    def open(self, url, data=None):
        """Like urlopen, with an access token. If the service refuses it, this tries a new one."""
        if time.monotonic() >= self.renew_at:
            self.renew()
        try:
            return self._send(url, data)
        except HTTPError as error:
            if error.code != 401:
                raise
        self.renew()
        return self._send(url, data)

    def _send(self, url, data):
        request = Request(url, data)
        # A redirect may lead to another host, which must not get the token.
        request.add_unredirected_header("Authorization", "Bearer " + self.access_token)
        return urlopen(request, timeout=10)


if __name__ == "__main__":
    if len(sys.argv) != 5:
        sys.exit(__doc__)
    account, token_file, audience, url = sys.argv[1:]
    try:
        client = Client(os.environ["JETON_URL"], account, token_file, audience, os.environ.get("JETON_CACERT"))
        while True:
            with client.open(url) as response:
                print(response.read().decode(), end="", flush=True)
            time.sleep(1)
    except HTTPError as error:
        sys.exit(f"{error.url}: {error}")
    except OSError as error:
        sys.exit(error)
