"""What verify reports about broken clusters, and about awkward but healthy ones."""
