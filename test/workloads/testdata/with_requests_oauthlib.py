"""Gets an access token in each form that requests-oauthlib can send, uses it, and prints all as JSON.

The library raises "Scope has changed" if a response names a different scope from the request.
"""

import json
from os import environ as env

from oauthlib.oauth2 import BackendApplicationClient
from requests_oauthlib import OAuth2Session


def login(**credentials):
    session = OAuth2Session(client=BackendApplicationClient(env["ACCOUNT"], scope=["read"]), scope=["read"])
    token = session.fetch_token(env["TOKEN_URL"], **credentials)
    session.get(env["SERVICE_URL"]).raise_for_status()
    return token["access_token"]


print(json.dumps({
    "service token": login(client_secret=env["SERVICE_TOKEN"]),
    "JWT as Basic password": login(client_secret=env["JWT"]),
    "JWT as client_secret": login(client_secret=env["JWT"], include_client_id=True),
    "client assertion": login(
        client_assertion_type="urn:ietf:params:oauth:client-assertion-type:jwt-bearer", client_assertion=env["JWT"]),
}))
