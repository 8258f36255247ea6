"""Pulls and pushes."""
