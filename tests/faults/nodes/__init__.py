"""Nodes that are lost, replaced, removed, moved or partitioned."""
