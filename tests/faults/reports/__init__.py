"""Stores the results, and writes RESULTS.md and results/details.md."""
