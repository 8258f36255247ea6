"""Image builds, with the classic builder's API and with BuildKit's protocol."""
