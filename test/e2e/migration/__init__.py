"""`panal migrate`, on systems with Debian's Docker under systemd."""
