"""Explaining a resource or node of a saved CIB, without a lab."""

from __future__ import annotations

from pathlib import Path

from labctl.api.common.handle import unprivileged_operation
from labctl.api.common.sandbox import pacemaker_sandbox, read_saved, saved_cluster
from labctl.api.explanations.why_result import Explanation, Scheduled, Source, account_fields
from labctl.base.context import Context
from labctl.base.errors import unknown
from labctl.base.text import Text
from labctl.diagnose.why.saved import SavedCluster
from labctl.labfile.family import AUTO


@unprivileged_operation
def why_saved(context: Context, file: Path | str, name: str, *, family: str = AUTO) -> Explanation:
    """Explain a resource or node of a CIB, a scheduler input, a backup, a report or crmsh's text.

    Raises BadFile for the file, and UsageError if it has no such name.
    """
    saved, family = open_saved(context, Path(file), family)
    resource_account = saved.of_resource(name)  # None if no resource has this name
    account = resource_account or saved.of_node(name)
    if account is None:
        raise unknown(Text("resource or node"), name, saved.names(), code="why.not_found")
    return Explanation(
        lab="",
        name=name,
        kind="resource" if resource_account else "node",
        events=[],
        faults=[],
        scheduled=Scheduled(runs=list(account.will_run), promoted=list(account.will_promote)),
        cib=Source(file=str(file), family=family, notes=saved.notes),
        **account_fields(account),
    )


def open_saved(context: Context, file: Path, family: str) -> tuple[SavedCluster, str]:
    """The cluster in a file, and the family whose scheduler reads it."""
    source = read_saved(context, file)
    sandbox = pacemaker_sandbox(context, family, source.root.get("crm_feature_set", ""))
    return saved_cluster(source.root, str(file), sandbox, family, source.notes), sandbox.family
