"""test_registry_swarm.py imports Page from this module. The tests of the web UI are in web_ui/."""

from web_ui.client import Page

__all__ = ["Page"]
