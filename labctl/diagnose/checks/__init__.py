"""The checks of `validate`: pure functions from facts to results with stable ids."""
