"""The life cycle of one lab: `up` (observe, plan, apply, repair), `down`, snapshots, locks and watching.

A new step or repair of `up`, and what a lab stores about itself, belong here.
"""
