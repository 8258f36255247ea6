"""The archive and the package, on other systems than this machine's."""
