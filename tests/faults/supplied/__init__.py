"""Calico and the add-ons whose images the user supplies."""
