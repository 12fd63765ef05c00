"""A new user's first hour, run from the text of the README and the manual."""
