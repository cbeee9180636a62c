"""Prints the body at a URL, trusting only one root: get.py ROOT URL"""

import ssl
import sys
import urllib.request

root, url = sys.argv[1:]
context = ssl.create_default_context(cafile=root)
context.verify_flags |= ssl.VERIFY_X509_STRICT  # the default since Python 3.13
context.hostname_checks_common_name = False
print(urllib.request.urlopen(url, context=context).read().decode())
