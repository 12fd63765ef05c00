"""Day-2 operations on one cluster: settings, drift, teams and reboots."""
