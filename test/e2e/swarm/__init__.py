"""Swarm membership, certificates and backups."""
