"""Alerts, dashboard queries and drills."""
