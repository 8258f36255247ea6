"""The image store, image archives and platforms."""
