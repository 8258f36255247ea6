"""The commands of the manual, the examples and the tutorials."""
