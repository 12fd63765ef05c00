"""Upgrades, prereleases, and clusters that an earlier release built."""
