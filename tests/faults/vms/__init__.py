"""Campaigns that need a real kernel: reboots and power cuts."""
