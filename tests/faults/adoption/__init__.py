"""Adoption of clusters that other tools built."""
