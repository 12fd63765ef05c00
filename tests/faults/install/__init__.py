"""Installation: software sources, layouts, common setups, conformance and reset."""
