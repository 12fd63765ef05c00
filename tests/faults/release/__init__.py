"""The campaigns that a release needs, and the command that runs them."""
