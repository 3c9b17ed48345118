"""What several use cases share: a lab's handle, common results, and the rules that guard a lab."""
