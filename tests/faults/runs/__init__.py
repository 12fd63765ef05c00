"""Runs that are killed and resumed, or that compete for the run lock."""
