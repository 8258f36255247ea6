"""The networks of a single host, and the host's firewall."""
