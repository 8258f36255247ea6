"""The web UI's server. The tests with a browser are in test/browser."""
