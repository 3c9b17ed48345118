import os
import ssl
import sys
import urllib.parse
import urllib.request

os.umask(0o077)
trust, at = ssl._create_unverified_context(), f"https://{sys.argv[1]}:2224/remote/"
form = urllib.parse.urlencode({"username": "hacluster", "password": sys.argv[2]}).encode()
token = urllib.request.urlopen(at + "auth", form, context=trust).read().decode()
asked = urllib.request.Request(at + "status?version=2", headers={"Cookie": f"token={token}"})
open("/root/pcsd.token", "w").write(token + "\n")
open("/root/cluster.json", "wb").write(urllib.request.urlopen(asked, context=trust).read())
