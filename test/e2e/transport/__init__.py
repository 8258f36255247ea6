"""The paths between nodes: WireGuard, NAT and address changes."""
