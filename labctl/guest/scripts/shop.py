"""The web shop of the lessons. Orders and receipts are records of drill_log.py.

shop.py serve ADDRESS DISK          confirms an order (POST /NUMBER) once it is on the disk
shop.py keep DISK                   reads a customer's history (client.py), and keeps the receipts on DISK
shop.py read DISK DISK...           the orders on the first disk and the receipts on the others, as JSON

The receipts are on shared disks so that they can be read after the customer's node has been fenced.
"""

from __future__ import annotations

import itertools
import json
import socket
import socketserver
import sys
import threading
import time
from http.server import BaseHTTPRequestHandler

from labctl.guest.scripts.drill_log import DrillLog

ORDERS, RECEIPTS = "orders", "receipts"


def serve(address: str, disk: str) -> None:
    """Like a database, it finds the end of its data at the start, and assumes that no one else writes."""
    orders, node, lock = DrillLog(disk, ORDERS), socket.gethostname().partition(".")[0], threading.Lock()
    position = orders.end()

    class ShopHandler(BaseHTTPRequestHandler):
        timeout = 10

        def do_GET(self) -> None:
            self.reply(f"<h1>Shop on {node}</h1><p>Orders: {position}</p>")

        def do_POST(self) -> None:
            nonlocal position
            with lock:
                orders.write(position, int(self.path[1:]), "", node)
                position += 1
            self.reply(node)

        def reply(self, body: str) -> None:
            self.send_response_only(200)
            self.send_header("Content-Type", "text/html")
            self.send_header("Content-Length", str(len(body)))
            self.end_headers()
            self.wfile.write(body.encode())

    socketserver.ThreadingTCPServer.allow_reuse_address = True
    socketserver.ThreadingTCPServer((address, 80), ShopHandler).serve_forever()


def keep(disk: str) -> None:
    """The history leaves out the node's name while it stays the same."""
    receipts, positions, node = DrillLog(disk, RECEIPTS), itertools.count(), ""
    for event, number, at, *news in map(json.loads, sys.stdin):
        if event == "acknowledged":
            node = news[0] if news else node
            receipts.write(next(positions), number, f"{at:.2f}", node)


def read(disk: str, *customers: str) -> None:
    """The receipts come first: an order that is confirmed in between must not look lost."""
    now = time.time()
    receipts = [list(DrillLog(customer, RECEIPTS).read()) for customer in customers]
    orders = [number for number, _, _ in DrillLog(disk, ORDERS).read()]
    json.dump({"now": now, "receipts": receipts, "orders": orders}, sys.stdout)


if __name__ == "__main__":
    if sys.argv[1] == "serve":
        serve(*sys.argv[2:])
    elif sys.argv[1] == "keep":
        keep(*sys.argv[2:])
    else:
        read(*sys.argv[2:])
