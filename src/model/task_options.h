// Self-contained options of a task spec: generic resources and privileges. Field names and defaults follow
// the Docker Engine API v1.51.
#pragma once
#include <cstdint>
#include <map>
#include <string>
#include <string_view>

namespace panal {

// A resource that a node offers and tasks reserve. It is either a count of a kind, or one named item, such as
// a GPU.
struct GenericResource {
  std::string kind, name;  // `name` is empty for a counted resource
  int64_t count = 0;
  bool operator==(const GenericResource&) const = default;
};

struct SeccompOptions {
  std::string mode;     // default, unconfined or custom; empty: unset
  std::string profile;  // for custom: a profile in Docker's JSON format
  bool operator==(const SeccompOptions&) const = default;
};
struct AppArmorOptions {
  std::string mode;  // default or disabled; empty: unset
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

// Every node has these networks, and they are not swarm objects. Services refer to them by name.
inline bool is_predefined_network(std::string_view target) {
  return target == "host" || target == "bridge" || target == "none";
}

}  // namespace panal
