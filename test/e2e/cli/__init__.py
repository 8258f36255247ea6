"""The `panal` command."""
