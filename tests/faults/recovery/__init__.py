"""Restores, rollbacks and recovery from quorum loss."""
