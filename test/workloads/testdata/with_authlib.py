"""Gets an access token in each form that Authlib can send, uses it, and prints all as JSON."""

import json
from os import environ as env

from authlib.common.urls import add_params_to_qs
from authlib.integrations.requests_client import OAuth2Session

OAUTH = "urn:ietf:params:oauth"


def assertion(client, method, uri, headers, body):
    return uri, headers, add_params_to_qs(body, [
        ("client_id", client.client_id),
        ("client_assertion_type", OAUTH + ":client-assertion-type:jwt-bearer"),
        ("client_assertion", env["JWT"]),
    ])


def login(secret, method, grant_type="client_credentials", **form):
    session = OAuth2Session(env["ACCOUNT"], secret, token_endpoint_auth_method=method, scope="read")
    session.register_client_auth_method(("assertion", assertion))
    token = session.fetch_token(env["TOKEN_URL"], grant_type=grant_type, **form)
    session.get(env["SERVICE_URL"]).raise_for_status()
    return token["access_token"]


print(json.dumps({
    "service token": login(env["SERVICE_TOKEN"], "client_secret_basic"),
    "JWT as Basic password": login(env["JWT"], "client_secret_basic"),
    "JWT as client_secret": login(env["JWT"], "client_secret_post"),
    "client assertion": login(None, "assertion"),
    "JWT grant": login(None, "none", OAUTH + ":grant-type:jwt-bearer", assertion=env["JWT"]),
}))
