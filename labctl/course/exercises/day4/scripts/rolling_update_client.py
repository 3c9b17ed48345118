"""Asks the URL in its argument four times a second, and prints each result with the time."""

import http.client
import signal
import sys
import time
import urllib.request


def log(result):
    print(f"{time.time():.1f} {time.strftime('%T')} {result}", flush=True)


def stop(*_):
    log("stopped")
    sys.exit()


signal.signal(signal.SIGTERM, stop)
log("started")
while True:
    try:
        with urllib.request.urlopen(sys.argv[1], timeout=1) as answer:
            log("ok " + answer.read().decode().strip())
    except (OSError, http.client.HTTPException) as error:
        log(f"failed {error}")
    time.sleep(0.25)
