"""Records the state of an engine's objects in a canonical order."""

from engines import in_any_order

UNORDERED = ("Mounts", "Binds", "RepoTags", "Names", "Ports")


def by_name(items):
    return {item.get("Name") or (item.get("Names") or item.get("RepoTags") or ["untagged"])[0]: unordered(item) for item in items}


def unordered(item):
    """Docker builds these lists from maps, so their order is random."""
    result = {}
    for key, value in item.items():
        if isinstance(value, dict):
            value = unordered(value)
        result[key] = in_any_order(value) if key in UNORDERED and isinstance(value, list) else value
    return result


def inspect(side, name, arrange=unordered):
    return side.api("GET", f"/containers/{name}/json", arrange=arrange)


def snapshot(side, arrange=unordered):
    side.api("GET", "/containers/json?all=1", arrange=lambda containers: by_name(map(arrange, containers)))
    side.api("GET", "/networks", arrange=by_name)
    side.api("GET", "/volumes", arrange=lambda body: {**body, "Volumes": by_name(body["Volumes"])})
    side.api("GET", "/images/json", arrange=by_name)
