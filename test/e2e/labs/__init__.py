"""`panal lab`."""
