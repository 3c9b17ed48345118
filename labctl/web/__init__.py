"""The front end in the browser for one lab: its server, WebSocket protocol, terminals and page (static/).

This file imports nothing, because the wheel's build hook imports `vendor`.
"""
