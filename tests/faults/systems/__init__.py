"""Campaigns on the systems and versions that users run beside the defaults."""
