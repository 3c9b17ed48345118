"""labctl-target: runs and configures tgtd, shows its state, disconnects initiators.

  serve [--config FILE]      run tgtd in the foreground, configured before the first portal opens
  apply FILE|- [--force]     bring the running tgtd to a configuration
  restore [FILE]             apply the saved configuration, if there is one
  clear                      end all sessions and remove all targets
  show [--json]              targets, disks, ACLs, sessions
  sessions [--json]          sessions alone
  cut ADDRESS… [--timeout S] end all connections of addresses; 0 only if none can write any more

Exit codes: 0 done, 1 failed (stderr has the reasons), 2 wrong usage.
"""

from __future__ import annotations

import argparse
import json
from collections.abc import Mapping, Sequence
from ipaddress import ip_address
from pathlib import Path
from typing import Any

from labctl.guest import output
from labctl.guest.output import say
from labctl.guest.target import configuration, disconnect, reconcile, tgtadm, tgtd


def main(argv: Sequence[str] | None = None) -> int:
    words = _parser().parse_args(argv)
    try:
        return int(words.verb(words))
    except (configuration.BadDocument, tgtadm.TgtError) as error:
        return complain([str(error)])
    except OSError as error:
        return complain([f"{error.filename or ''}: {error.strerror}".lstrip(": ")])


def complain(problems: Sequence[str]) -> int:
    """Print problems to stderr; the exit code."""
    for problem in problems:
        output.complain(f"labctl-target: {problem}")
    return 1 if problems else 0


# -- verbs -----------------------------------------------------------------------------------------


def _serve(words: argparse.Namespace) -> int:
    return tgtd.serve(words.config, complain)


def _apply(words: argparse.Namespace) -> int:
    return complain(
        reconcile.configure(
            configuration.load("/dev/stdin" if words.file == "-" else words.file), force=words.force
        )
    )


def _restore(words: argparse.Namespace) -> int:
    if not words.file and not Path(configuration.SAVED).exists():
        say(f"No saved configuration: {configuration.SAVED} does not exist.")
        return 0
    return complain(reconcile.configure(configuration.load(words.file or configuration.SAVED), force=True))


def _clear(_: argparse.Namespace) -> int:
    if not tgtadm.answers():
        return 0
    return complain(reconcile.configure(configuration.empty(), force=True))


def _show(words: argparse.Namespace) -> int:
    state = describe(tgtadm.targets(), tgtadm.portals(), configuration.running())
    if words.json:
        say(json.dumps(state, indent=2))
        return 0
    for target in state["targets"]:
        chap = ", CHAP" if target["chap"] else ""
        say(f"{target['iqn']}: {len(target['luns'])} disks, {len(target['acls'])} ACLs{chap}")
        for lun in target["luns"]:
            say(f"  lun {lun['lun']}: {lun['name']} {lun['path']} {lun['size']} bytes")
        for session in target["sessions"]:
            say(f"  session: {session['initiator']} from {session['address']}")
    return 0


def _sessions(words: argparse.Namespace) -> int:
    found = [
        {"target": target.iqn, "tid": target.tid, "sid": session.sid, **_session(session)}
        for target in tgtadm.targets()
        for session in target.sessions
    ]
    if words.json:
        say(json.dumps({"sessions": found}, indent=2))
    else:
        for line in found:
            say(f"{line['target']} {line['initiator']} {line['address']}")
    return 0


def _cut(words: argparse.Namespace) -> int:
    problems = []
    for given in words.address:
        try:
            address = str(ip_address(given))
        except ValueError:
            output.complain(f"labctl-target: {given} is no IP address")
            return 2
        left = disconnect.address(address, timeout=words.timeout)
        problems += [f"{address} is still connected after {words.timeout:g} s: {who}" for who in left[:1]]
    return complain(problems)


def describe(
    targets: Sequence[tgtadm.TgtdTarget], portals: Sequence[str], config: Mapping[str, Any]
) -> dict[str, Any]:
    """The document of `show --json`: names and portals from the configuration, the rest from tgtd."""
    names = {str(so.get("wwn", "")): str(so["name"]) for so in config.get("storage_objects", ())}
    wanted = {target["wwn"]: _portals(target) for target in config.get("targets", ())}
    return {
        "targets": [
            {
                "iqn": target.iqn,
                "tid": target.tid,
                "portals": [
                    portal
                    for portal in portals
                    if portal != reconcile.FIRST_PORTAL and portal in wanted.get(target.iqn, portals)
                ],
                "luns": [_lun(lun, names) for lun in target.luns],
                "acls": [*target.initiators, *target.addresses],
                "chap": bool(target.users),
                "sessions": [_session(session) for session in target.sessions],
            }
            for target in targets
        ]
    }


def _portals(target: Mapping[str, Any]) -> list[str]:
    return [f"{at['ip_address']}:{at['port']}" for tpg in target["tpgs"] for at in tpg.get("portals", ())]


def _lun(lun: tgtadm.TgtdLun, names: Mapping[str, str]) -> dict[str, Any]:
    path = Path(lun.path)
    try:
        with path.open("rb") as file:
            size = file.seek(0, 2)
    except OSError:
        size = 0
    return {
        "lun": lun.lun,
        "path": lun.path,
        "size": size,
        "name": names.get(lun.serial, path.stem),
        "wwn": f"wwn-0x{lun.identifier}",
        "online": lun.online and size > 0,
    }


def _session(session: tgtadm.Session) -> dict[str, Any]:
    addresses = [connection.address for connection in session.connections]
    return {
        "initiator": session.initiator,
        "address": addresses[0] if addresses else "",
        "connections": len(addresses),
    }


def _parser() -> argparse.ArgumentParser:
    parser = argparse.ArgumentParser(prog="labctl-target", description=(__doc__ or "").partition("\n")[0])
    verbs = parser.add_subparsers(required=True, metavar="VERB")
    serve = verbs.add_parser("serve", help="run tgtd in the foreground")
    serve.add_argument("--config", metavar="FILE", default="")
    serve.set_defaults(verb=_serve)
    apply = verbs.add_parser("apply", help="bring the running tgtd to a configuration")
    apply.add_argument("file", metavar="FILE")
    apply.add_argument("--force", action="store_true", help="close the sessions of what is removed")
    apply.set_defaults(verb=_apply)
    restore = verbs.add_parser("restore", help="apply the saved configuration")
    restore.add_argument("file", metavar="FILE", nargs="?", default="")
    restore.set_defaults(verb=_restore)
    verbs.add_parser("clear", help="remove all targets").set_defaults(verb=_clear)
    for name, verb in (("show", _show), ("sessions", _sessions)):
        look = verbs.add_parser(name)
        look.add_argument("--json", action="store_true")
        look.set_defaults(verb=verb)
    cut = verbs.add_parser("cut", help="end all connections of an address")
    cut.add_argument("address", metavar="ADDRESS", nargs="+")
    cut.add_argument("--timeout", type=float, default=3.0, metavar="SECONDS")
    cut.set_defaults(verb=_cut)
    return parser
