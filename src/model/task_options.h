// Parts of a service's spec that stand by themselves. Field names and defaults: Docker Engine API v1.51.
#pragma once
#include <cstdint>
#include <map>
#include <string>
#include <string_view>

namespace panal {

/// What a node has and hands out: so many of a kind, or one that has a name of its own (a GPU's).
struct GenericResource {
  std::string kind, name;  // name: empty where they are counted
  int64_t count = 0;
  bool operator==(const GenericResource&) const = default;
};

struct SeccompOptions {
  std::string mode;     // default, unconfined, custom; empty: not said
  std::string profile;  // of custom: JSON in Docker's format
  bool operator==(const SeccompOptions&) const = default;
};
struct AppArmorOptions {
  std::string mode;  // default, disabled; empty: not said
  bool operator==(const AppArmorOptions&) const = default;
};
struct SelinuxContext {
  bool disable = false;
  bool operator==(const SelinuxContext&) const = default;
};
struct Privileges {
  SeccompOptions seccomp;
  AppArmorOptions apparmor;
  SelinuxContext selinux;
  bool no_new_privileges = false;
  bool operator==(const Privileges&) const = default;
};

/// Networks that every node has, so that services name them as containers do: no object of the cluster.
inline bool is_predefined_network(std::string_view target) {
  return target == "host" || target == "bridge" || target == "none";
}

}  // namespace panal
