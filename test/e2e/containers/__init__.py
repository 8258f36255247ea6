"""Containers on a single host."""
