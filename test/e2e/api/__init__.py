"""The Engine API: its versions and its differences from Docker's."""
