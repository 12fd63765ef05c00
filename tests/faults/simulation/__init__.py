"""The model's random search, and the soak that compares it with a real cluster."""
