"""Compose projects and stacks, with `panal` and with Docker's clients."""
