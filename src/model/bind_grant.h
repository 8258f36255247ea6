// A user's grant of a path on the hosts, and the paths that cannot be granted. All paths are clean and
// absolute.
#pragma once
#include <string>

namespace panal {

enum class PathAccess { kNone, kRead, kWrite };

// UserGrants::binds has these as "PATH" or "PATH:ro". Release 0.11.0 takes the suffix for a part of the path,
// so it preserves a read-only grant, and permits no mount of PATH.
struct BindGrant {
  std::string path;
  PathAccess access = PathAccess::kWrite;

  // Also accepts "PATH:rw".
  static BindGrant parse(const std::string& text);
  std::string text() const { return access == PathAccess::kRead ? path + ":ro" : path; }
};

// Returns the most that a grant of the path can permit. More is known to give control of a host.
PathAccess grantable_access(const std::string& path);
// Whether only an admin can tell if the grant is safe, because the path may belong to an application or to
// the host, as /etc/shop and /home/shop do.
bool needs_review(const BindGrant& grant);

}  // namespace panal
