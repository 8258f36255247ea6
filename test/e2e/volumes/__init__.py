"""Cluster volumes and volume plugins."""
