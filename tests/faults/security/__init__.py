"""Certificates, CAs and encryption keys, and the search for leaked secrets."""
