"""Pod networks, the API endpoint and local proxies."""
