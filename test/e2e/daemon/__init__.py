"""The daemon on its host: settings, disk space, restarts and packaging."""
