"""Off-site backups and alerts."""
