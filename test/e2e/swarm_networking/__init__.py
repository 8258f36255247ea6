"""Overlay networks, the routing mesh and service discovery."""
