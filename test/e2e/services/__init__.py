"""Swarm services and their tasks."""
